/** Runs acme.sh without privileges, and without a file on any disk. */
import { spawn } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { prepareAcmeScripts } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import { embed } from '@mycelium/interface/embed'
import { EXIT_MISSING, leftRecordsIn, reasonOf } from './core/acme-run.ts'
import { checkCredentials, type Credentials, variablesOf } from './core/credentials.ts'
import { AcmeError } from './errors.ts'

const RUN_SCRIPT = embed('./run-acme.sh', import.meta.url)

/** The user and group of acme.sh under root. No QEMU or passt has it, so none reads its tokens. */
const ACME_ID = 65_520
/** acme.sh itself waits for at most 20 minutes for DNS records to appear. */
const ORDER_MS_MAX = 1_800_000
const PASSED_VARIABLES = /^(?:PATH|(?:https?|no)_proxy)$/i

export interface AcmeAccount {
  /** The URL of the CA's directory. */
  readonly server: string
  /** The certificate, as PEM, that verifies a private CA's own server. */
  readonly serverCa?: string | undefined
  /** The key from {@link createAccountKey}. The account is registered at its first use. */
  readonly accountKey: string
  /** The name of a DNS provider of acme.sh, without `dns_`, such as `cf`. */
  readonly provider: string
  readonly credentials: Readonly<Record<string, string>>
  /** How long DNS records take to appear. @default acme.sh asks public resolvers until they do */
  readonly dnsWaitSeconds?: number | undefined
  /**
   * The name that gets all TXT records. `_acme-challenge.NAME` must lead to it by a CNAME.
   *
   * @default each record is at `_acme-challenge.NAME`
   */
  readonly dnsAlias?: string | undefined
}

export interface OrderOptions extends AbortOptions {
  /** Receives the name of each TXT record that could not be removed, also after a success. */
  readonly onLeftRecord?: (name: string) => void
}

export function createAccountKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  return privateKey.export({ type: 'sec1', format: 'pem' }).toString()
}

/** Returns the scripts for a provider, and its checked credentials. */
export async function openProvider(
  { provider, credentials: given }: Pick<AcmeAccount, 'provider' | 'credentials'>,
  options: AbortOptions,
): Promise<{ readonly files: Record<string, string>; readonly credentials: Credentials }> {
  const { folder } = await prepareAcmeScripts(options)
  const names = (await readdir(join(folder, 'dnsapi'))).flatMap(
    (file) => /^dns_(\w+)\.sh$/.exec(file)?.[1] ?? [],
  )
  if (!names.includes(provider))
    throw new AcmeError(
      `there is no DNS provider ${provider}. With a DNS alias (--dns-alias), a zone at another ` +
        `provider can hold the proofs. acme.sh has: ${names.join(' ')}`,
    )
  const path = `dnsapi/dns_${provider}.sh`
  const script = await readFile(join(folder, path), 'utf8')
  const credentials = checkCredentials(given, variablesOf(script))
  if (typeof credentials === 'string') throw new AcmeError(credentials)
  const files = { [path]: script, 'acme.sh': await readFile(join(folder, 'acme.sh'), 'utf8') }
  return { files, credentials }
}

/**
 * Has a certificate request signed, and returns the chain as PEM. It proves all names that the
 * request has, so check them first. It needs Bash, curl and OpenSSL.
 *
 * Rejects with `ERR_HTTPS_ACME`, or with `ERR_IMAGES_GUEST` if acme.sh cannot be downloaded.
 */
export async function orderCertificate(
  account: AcmeAccount,
  request: string,
  options: OrderOptions = {},
): Promise<string> {
  const { files, credentials } = await openProvider(account, options)
  options.signal?.throwIfAborted()
  const passed = Object.entries(process.env).filter(([name]) => PASSED_VARIABLES.test(name))
  // The script ends its whole process group, so it gets its own.
  const child = spawn('setpriv', commandOf(account), {
    ...{ cwd: '/', detached: true, timeout: ORDER_MS_MAX, signal: options.signal },
    env: { ...Object.fromEntries(passed), ...credentials },
  })
  const { accountKey, serverCa = '' } = account
  const input = { ...files, request, 'account.key': accountKey, 'server.pem': serverCa }
  // If the script ends before it has read its input, its exit code reports that.
  child.stdin.on('error', () => {}).end(`${Object.entries(input).flat().join('\0')}\0`)
  const [output, errors] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit'),
  ])
  for (const name of leftRecordsIn(errors)) options.onLeftRecord?.(name)
  if (child.exitCode === 0) return output
  if (child.exitCode === EXIT_MISSING)
    throw new AcmeError('acme.sh lacks a program', {
      remedy: `sudo apt-get install ${output.trim()}`,
    })
  const reason = reasonOf(errors, Object.values(credentials)) || 'it did not finish in time'
  throw new AcmeError(`acme.sh has failed: ${reason}`)
}

function commandOf(account: AcmeAccount): string[] {
  const { server, serverCa, provider, dnsWaitSeconds, dnsAlias } = account
  const asOther = [`--reuid=${ACME_ID}`, `--regid=${ACME_ID}`, '--clear-groups']
  return [
    ...(process.geteuid?.() === 0 ? asOther : []),
    ...['--no-new-privs', '--pdeathsig=TERM', 'bash', '--norc', '-c', RUN_SCRIPT, 'acme'],
    ...['--sign-csr', '--csr', 'request', '--server', server, '--accountkey', 'account.key'],
    ...['--dns', `dns_${provider}`],
    ...(serverCa ? ['--ca-bundle', 'server.pem'] : []),
    ...(dnsWaitSeconds ? ['--dnssleep', `${dnsWaitSeconds}`] : []),
    // acme.sh applies the last alias to all further names.
    ...(dnsAlias ? ['--domain-alias', dnsAlias] : []),
  ]
}
