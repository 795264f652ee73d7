/** Runs the real acme.sh against Pebble. */
import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { NO_PEBBLE, startPebble } from '@mycelium/test-support/pebble'
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { openProvider } from '../src/acme.ts'
import { type AcmeAccount, createAccountKey, orderCertificate } from '../src/index.ts'

const NAMES = 'DNS:shop.example.test, DNS:api.example.test'
const stack = new AsyncDisposableStack()
const onRecord = vi.fn()
const onRemoval = vi.fn()
let account: AcmeAccount
let request: string

/** Returns the directories in /proc of the processes that have this account's variables. */
function processes(): string[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      const variables = readFileSync(`/proc/${pid}/environ`, 'utf8')
      return variables.includes(`=${account.credentials['ACMEPROXY_ENDPOINT']}\0`)
        ? `/proc/${pid}`
        : []
    } catch {
      return []
    }
  })
}

describe.skipIf(NO_PEBBLE)(`an order${NO_PEBBLE}`, { timeout: 300_000 }, () => {
  beforeAll(async () => {
    vi.stubEnv('no_proxy', '127.0.0.1')
    const pebble = await startPebble(stack, '127.0.0.1', { onRecord, onRemoval })
    account = { ...pebble.account, accountKey: createAccountKey() }
    const words = 'req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout /dev/null'
    const names = ['-subj', '/CN=shop.example.test', '-addext', `subjectAltName=${NAMES}`]
    request = String(execFileSync('openssl', [...words.split(' '), ...names], { stdio: 'pipe' }))
  }, 120_000)
  afterAll(() => stack.disposeAsync())
  // Pebble reuses one in a hundred of an account's authorizations, even when told to reuse none.
  beforeEach(() => void (account = { ...account, accountKey: createAccountKey() }))

  it('proves each name, without root and without a token in any arguments', async () => {
    let seen: { uid: number; line: string }[] = []
    onRecord.mockImplementationOnce(() => {
      seen = processes().map((one) => ({
        uid: statSync(one).uid,
        line: readFileSync(`${one}/cmdline`, 'utf8'),
      }))
    })
    const certificate = new X509Certificate(await orderCertificate(account, request))
    expect(certificate.subjectAltName?.split(', ').sort()).toEqual(NAMES.split(', ').sort())
    expect(seen.some(({ line }) => line.startsWith('curl'))).toBe(true)
    expect(seen.filter(({ uid, line }) => uid === 0 || /Basic|secret/.test(line))).toEqual([])
  })

  it("reports the provider's answer without the password", async () => {
    const credentials = { ...account.credentials, ACMEPROXY_PASSWORD: 'wrong' }
    await expect(orderCertificate({ ...account, credentials }, request)).rejects.toThrow(
      '*** password',
    )
  })

  it('leaves no process and no file when it is aborted', async () => {
    const aborting = new AbortController()
    let folder = ''
    onRecord.mockImplementationOnce(() => {
      folder = readlinkSync(`${processes()[0]}/cwd`)
      aborting.abort()
      return new Promise(() => {})
    })
    await expect(orderCertificate(account, request, aborting)).rejects.toThrow('aborted')
    await vi.waitUntil(() => processes().length === 0, 50_000)
    expect([folder, existsSync(folder)]).toEqual([expect.stringContaining('/dev/shm/'), false])
  })

  it('removes the records that it has added when it is aborted', async () => {
    const aborting = new AbortController()
    onRemoval.mockClear()
    onRecord.mockImplementationOnce(() => {})
    onRecord.mockImplementationOnce(() => {
      aborting.abort()
      return new Promise(() => {})
    })
    await expect(orderCertificate(account, request, aborting)).rejects.toThrow('aborted')
    await vi.waitUntil(() => processes().length === 0, 50_000)
    expect(onRemoval).toHaveBeenCalledOnce()
  })

  it("explains the answer of Let's Encrypt at its rate limit", async () => {
    const detail = 'too many certificates (5) already issued for this exact set of identifiers'
    const problem = { type: 'urn:ietf:params:acme:error:rateLimited', detail, status: 429 }
    await using ca = createServer(({ url, headers }, response) => {
      const at = (path: string): string => `http://${headers.host}/${path}`
      const links = { newNonce: at('nonce'), newAccount: at('account'), newOrder: at('order') }
      const [status, body] =
        url === '/order' ? [429, problem] : url === '/account' ? [201, {}] : [200, links]
      response.writeHead(status, { 'Replay-Nonce': 'nonce', Location: at('account/1') })
      response.end(JSON.stringify(body, undefined, 2))
    })
    await once(ca.listen(0, '127.0.0.1'), 'listening')
    const server = `http://127.0.0.1:${(ca.address() as AddressInfo).port}/directory`
    await expect(orderCertificate({ ...account, server }, request)).rejects.toThrow(
      `rate limit is reached, so wait, and use its staging server for experiments: ${detail}`,
    )
  })
})

it("accepts Gandi's token, which its script does not describe", { timeout: 300_000 }, async () => {
  const credentials = { GANDI_LIVEDNS_TOKEN: 'x' }
  const opened = await openProvider({ provider: 'gandi_livedns', credentials }, {})
  expect(opened.credentials).toEqual(credentials)
})

it.for([
  ['hetznercloud', { HETZNER_TOKEN: 'x' }, 'With a DNS alias (--dns-alias)'],
  ['../acme', { CF_Token: 'x' }, 'there is no DNS provider'],
  ['cf', { BASH_ENV: 'x' }, 'BASH_ENV is unknown. This provider takes: CF_Key, CF_Email, CF_Token'],
  ['cf', { cf_token: "it's" }, 'CF_Token cannot contain'],
  ['desec', { DDNSS_Token: 'x' }, 'This provider takes: DEDYN_TOKEN'],
  ['inwx', { INWX_Shared_Secret: '' }, 'no variable is set'],
  ['cf', { CF_Token: '' }, 'no variable is set'],
] as const)(
  '%s with %o is refused',
  { timeout: 300_000 },
  async ([provider, credentials, message]) => {
    const given = { provider, credentials, server: 'https://127.0.0.1:1', accountKey: '' }
    await expect(orderCertificate(given, '')).rejects.toThrow(message)
  },
)
