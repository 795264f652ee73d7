/** The domain and its secret, with the real acme.sh. */
import { createSocket } from 'node:dgram'
import { promises } from 'node:dns'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { acquireLock } from '@mycelium/component'
import type { TestNode } from '@mycelium/component/testing'
import { SiteStore } from '@mycelium/compose/component'
import { NO_NSD, startZone } from '@mycelium/test-support/nsd'
import { NO_PEBBLE, type PebbleInit, startPebble } from '@mycelium/test-support/pebble'
import { scratch } from '@mycelium/test-support/server-process'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { ALIAS_LOCK } from '../../src/component/issuers.ts'
import { DOMAIN_SECRET, parseSecrets } from '../../src/component/secret.ts'
import { DomainStore } from '../../src/component/store.ts'
import { contextOf, openHttps, SHARED_ADDRESS } from './https-kit.ts'

const dns = { server: '127.0.0.1:1' }

// Each resolver asks the test's name server instead of this machine's.
beforeAll(() => {
  const Original = Resolver
  const replace = (by: typeof Resolver): void => {
    Object.assign(promises, { Resolver: by })
    syncBuiltinESMExports()
  }
  replace(
    class extends Original {
      constructor(...options: ConstructorParameters<typeof Original>) {
        super(...options)
        this.setServers([dns.server])
      }
    },
  )
  return () => replace(Original)
})

const NO_ZONE = NO_PEBBLE || NO_NSD
const WILDCARD = `* A ${SHARED_ADDRESS}`
/** The flags of a DNS response with the code SERVFAIL. */
const SERVER_FAILURE = 0x8182
const UNRESOLVED = 'shop.example.test does not resolve'
const LEFT = 'the order of a certificate has left the TXT record _acme-challenge.shop.example.test'

/** Nothing is ordered from this server, because the tests that name it have no project. */
const UNUSED = '--dns cloudflare --acme-server https://127.0.0.1:1'

function createStack(): AsyncDisposableStack {
  const stack = new AsyncDisposableStack()
  onTestFinished(() => stack.disposeAsync())
  return stack
}

function fileWith(text: string): string {
  const file = join(scratch(createStack()), 'file')
  writeFileSync(file, text)
  return file
}

const setting = (domain: string, lines = 'CF_Token=first'): string =>
  `domain set ${domain} ${UNUSED} --env-file ${fileWith(lines)}`

async function secretsAt(node: TestNode) {
  const context = await contextOf(node)
  const record = await new DomainStore(context).find('', {})
  return parseSecrets(DOMAIN_SECRET.open(context, record!))
}

it('refuses a domain that could not work, and reserves no address for it', async () => {
  const { two, lan, run } = await openHttps(['full', 'light'])
  await expect(run(setting('home.local'))).rejects.toThrow('need no domain')
  await expect(run(setting('a_b'))).rejects.toThrow('a domain is like example.org')
  await expect(run(setting('example.test', 'token'))).rejects.toThrow('must be NAME=VALUE')
  await expect(run(setting('example.test', 'BASH_ENV=x'))).rejects.toThrow('BASH_ENV is unknown')
  const withCa = `${setting('example.test')} --acme-ca ${fileWith('text')}`
  await expect(run(withCa)).rejects.toThrow('in the PEM format')
  await expect(run(`${setting('example.test')} --dns-alias a,b`)).rejects.toThrow('a public name')
  await expect(run(setting('example.test'), two)).rejects.toThrow('full node')
  expect((await run('domain')).stdout).toContain('There is no domain')
  expect(lan.isReserved).toBe(false)
})

it.for([
  ['hetzner', 'HETZNER_Token=x', 'hetzner does not work'],
  ['ovh', 'OVH_AK=x', 'cannot remove its TXT records at ovh'],
] as const)('warns of %s, and names the way out', async ([provider, lines, warning]) => {
  const { run } = await openHttps(['full'])
  const { stdout } = await run(setting('example.test', lines).replace('cloudflare', provider))
  expect(stdout).toMatch(new RegExp(`${warning}.*--dns-alias`))
})

it('warns if a new login comes without the alias of the former one', async () => {
  const { run } = await openHttps(['full'])
  const withAlias = `${setting('example.test')} --dns-alias home.example.net`
  for (const _ of ['first', 'again']) expect((await run(withAlias)).stderr).not.toContain('loses')
  expect((await run(setting('example.test'))).stderr).toContain('--dns-alias home.example.net')
})

it('names a login that a revoked node knows, until another one is set', async () => {
  const { network, one, two, time, run } = await openHttps()
  expect((await run(setting('https://Example.test/'))).stdout).toContain(
    `*.example.test A ${SHARED_ADDRESS}`,
  )
  const { accountKey } = await secretsAt(two)
  await run(setting('example.test'))
  expect(await secretsAt(one)).toMatchObject({ accountKey })
  await network.revoke(two, 'compromised')
  await time.until(() => expect(one.problems()[0]?.fix).toContain('mycelium domain set'))
  await run(setting('example.test'))
  expect((await run('secrets list')).stdout).toContain('dns-login')
  expect(await secretsAt(one)).not.toMatchObject({ accountKey })
  await run(setting('example.test', 'CF_Token=second'))
  expect((await run('secrets list')).stdout).not.toContain('dns-login')
  await time.until(() => expect(one.problems()).toEqual([]))
})

it.skipIf(NO_PEBBLE)(`a full node that joined later orders a certificate${NO_PEBBLE}`, async () => {
  vi.stubEnv('no_proxy', '127.0.0.1')
  const { account } = await startPebble(createStack(), '127.0.0.1')
  const { network, one, proxy, lan, time, run, deploy } = await openHttps(['full'])
  await time.during(one.call('domain.set', { domain: 'example.test', ...account }))
  const late = await network.add('full')
  await time.until(() => secretsAt(late))
  await deploy(['shop.example.test'])
  await time.during(one.kill())
  const sites = new SiteStore(await contextOf(late))
  await time.until(() => expect(proxy.visitors).toContain(late.id))
  // The order itself takes real time.
  const checked = await vi.waitUntil(async () => (await sites.find('shop', {}))?.checked, 100_000)
  expect(checked.certificates[0]?.problem).toBeUndefined()
  expect(proxy.certificate.checkHost('shop.example.test')).toBeDefined()
  // This machine has no name server.
  expect(checked.certificates[0]?.unresolved).toEqual([])
  expect((await run('https', late)).stdout).toContain(new URL(account.server).host)
  expect((await run('domain remove', late)).stdout).toContain('certificates expire: shop')
  expect(lan.isReserved).toBe(false)
  expect((await run('https renew shop', late)).stdout).toContain('no longer has this domain')
})

/** Sets a domain whose zone NSD serves, both to Pebble and to the node. */
async function openZone(
  records: string[],
  { dnsAlias, ...hooks }: PebbleInit & { dnsAlias?: string } = {},
) {
  vi.stubEnv('no_proxy', '127.0.0.1')
  const stack = createStack()
  const zone = await startZone(stack, records)
  const { server } = dns
  dns.server = zone.server
  stack.defer(() => void (dns.server = server))
  const { account } = await startPebble(stack, '127.0.0.1', { ...hooks, zone })
  const opened = await openHttps(['full'])
  const { one, time } = opened
  await time.during(one.call('domain.set', { domain: 'example.test', dnsAlias, ...account }))
  const sites = new SiteStore(await contextOf(one))
  /** Has the site checked, which takes real time, and returns the findings. */
  const check = async (): Promise<string[]> => {
    const site = await time.during(sites.askForCheck('shop', {}))
    const isChecked = async () => {
      await time.pass(100)
      return (await sites.find('shop', {}))?.checked?.revision === site?.revision
    }
    await vi.waitUntil(isChecked, 200_000)
    await time.pass(2_000)
    return one.problems().map(({ message }) => message)
  }
  return { ...opened, zone, check }
}

describe.skipIf(NO_ZONE)(`the DNS records${NO_ZONE}`, { timeout: 300_000 }, () => {
  it('reports a record that the provider has kept, and the name that it hides', async () => {
    const onRemoval = () => Promise.reject(new Error('there is no such record'))
    const { zone, proxy, deploy, check } = await openZone([WILDCARD], { onRemoval })
    await deploy(['shop.example.test'])
    expect(await check()).toContain(LEFT)
    expect(proxy.installed).toHaveLength(1)
    expect(await check()).toEqual([UNRESOLVED, LEFT])
    await zone.set([...zone.records, `shop A ${SHARED_ADDRESS}`])
    expect(await check()).toEqual([LEFT])
    await zone.set([WILDCARD, '* TXT "v=spf1 -all"'])
    expect(await check()).toEqual([])
  })

  it('finds the record of an order that a power failure has ended', async () => {
    const left = `_acme-challenge.shop TXT "${'x'.repeat(43)}"`
    const { zone, deploy, check } = await openZone([left, `shop A ${SHARED_ADDRESS}`])
    await deploy(['shop.example.test'])
    await check()
    expect(await check()).toEqual([LEFT])
    await zone.set([])
    expect(await check()).toEqual([UNRESOLVED])
  })

  it('gives no all-clear for a name while the name servers fail', async () => {
    const { deploy, check } = await openZone([])
    await deploy(['shop.example.test'])
    expect(await check()).toEqual([UNRESOLVED])
    await using failing = createSocket('udp4').bind(0, '127.0.0.1')
    failing.on('message', (query, { port, address }) => {
      query.writeUInt16BE(SERVER_FAILURE, 2)
      failing.send(query, port, address)
    })
    await once(failing, 'listening')
    dns.server = `127.0.0.1:${failing.address().port}`
    expect(await check()).toEqual([UNRESOLVED])
  })

  it('lets no other order use the alias while one has its records there', async () => {
    const attempts: unknown[] = []
    const onRemoval = async () => {
      const locked = acquireLock(await contextOf(one), ALIAS_LOCK, { wait: false })
      attempts.push(await locked.catch((error: unknown) => error))
    }
    const records = ['* CNAME home', `home A ${SHARED_ADDRESS}`]
    const opened = await openZone(records, { dnsAlias: 'home.example.test', onRemoval })
    const one: TestNode = opened.one
    await opened.deploy(['shop.example.test'])
    await opened.check()
    expect(attempts).toMatchObject([{ code: 'ERR_LEASE_HELD' }])
  })

  it('keeps the names of a wildcard resolving while it proves them at an alias', async () => {
    const names = ['shop.example.test', 'api.example.test']
    const answers: unknown[] = []
    const onRemoval = async () =>
      answers.push(...(await Promise.all(names.map((name) => new Resolver().resolve4(name)))))
    const records = ['* CNAME home', `home A ${SHARED_ADDRESS}`]
    const init = { dnsAlias: 'Home.example.test.', onRemoval }
    const { zone, proxy, run, deploy, check } = await openZone(records, init)
    expect((await run('domain')).stdout).toContain('*.example.test CNAME home.example.test')
    await deploy(names)
    expect([await check(), await check(), zone.records]).toEqual([[], [], records])
    expect(names.map((name) => proxy.certificate.checkHost(name))).toEqual(names)
    expect(answers.flat()).toEqual(Array.from({ length: 4 }, () => SHARED_ADDRESS))
  })
})
