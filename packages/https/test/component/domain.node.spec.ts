/** The domain and its secret, with the real acme.sh. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestNode } from '@mycelium/component/testing'
import { SiteStore } from '@mycelium/compose/component'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { NO_PEBBLE, startPebble } from '@mycelium/test-support/pebble'
import { scratch } from '@mycelium/test-support/server-process'
import { expect, it, onTestFinished, vi } from 'vitest'
import { DOMAIN_SECRET, parseSecrets } from '../../src/component/secret.ts'
import { DomainStore } from '../../src/component/store.ts'
import { contextOf, openHttps, SHARED_ADDRESS } from './https-kit.ts'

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
  await expect(run(setting('example.test'), two)).rejects.toThrow('full node')
  expect((await run('domain')).stdout).toContain('There is no domain')
  expect(lan.isReserved).toBe(false)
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
  expect((await run('https', late)).stdout).toContain(new URL(account.server).host)
  expect((await run('domain remove', late)).stdout).toContain('certificates expire: shop')
  expect(lan.isReserved).toBe(false)
  expect((await run('https renew shop', late)).stdout).toContain('no longer has this domain')
})
