/** Runs Pebble, the ACME server for tests, with a DNS provider that speaks acmeproxy's API. */
import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { freePorts } from './member-process.ts'
import type { Zone } from './nsd.ts'
import { scratch, type Stack, startServer } from './server-process.ts'

/** A suffix for the name of a skipped test, or an empty string if it can run. */
export const NO_PEBBLE: string = spawnSync('pebble', ['-h']).error
  ? ' (not tried: pebble is not installed)'
  : ''

const LOGIN = { ACMEPROXY_USERNAME: 'gardener', ACMEPROXY_PASSWORD: 'a "secret" $token' }

export interface Pebble {
  /** The fields of an ACME account, without its key. */
  readonly account: Record<'server' | 'serverCa' | 'provider', string> & {
    readonly credentials: Record<string, string>
    readonly dnsWaitSeconds: number
  }
  /** The root of the certificates that it issues, as PEM. */
  readonly root: string
}

export interface PebbleInit {
  /** It is awaited before the provider adds a TXT record. */
  readonly onRecord?: (name: string) => unknown
  /** It is awaited before the provider removes one. If it throws, the provider refuses. */
  readonly onRemoval?: () => unknown
  /** The zone that the provider edits and Pebble asks. @default one that has only TXT records */
  readonly zone?: Zone
}

/** @param host - the local address at which clients reach it */
export async function startPebble(
  stack: Stack,
  host: string,
  { onRecord, onRemoval, zone }: PebbleInit = {},
): Promise<Pebble> {
  const folder = scratch(stack)
  const [acme, admin, dns = '', records = ''] = (await freePorts(4)).map(
    (port) => `${host}:${port}`,
  )
  const [certificate, privateKey] = [join(folder, 'server.pem'), join(folder, 'key.pem')]
  const making = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=pebble`
  const files = ['-addext', `subjectAltName=IP:${host}`, '-keyout', privateKey, '-out', certificate]
  execFileSync('openssl', [...making.split(' '), ...files], { stdio: 'ignore' })
  const pebble = { listenAddress: acme, managementListenAddress: admin, certificate, privateKey }
  writeFileSync(join(folder, 'pebble.json'), JSON.stringify({ pebble }))
  const unused = ['-http01=', '-https01=', '-tlsalpn01=']
  await startServer(stack, {
    ...{ folder, probe: () => fetch(`http://${records}`) },
    command: ['pebble-challtestsrv', ...unused, '-dns01', dns, '-management', records],
  })
  let root = ''
  const asking = ['-sf', '--noproxy', '*', '--cacert', certificate, `https://${admin}/roots/0`]
  await startServer(stack, {
    ...{ folder, command: ['pebble', '-config', 'pebble.json', '-dnsserver', zone?.server ?? dns] },
    env: { PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '0', PEBBLE_AUTHZREUSE: '0' },
    probe: async () => (root = (await promisify(execFile)('curl', asking)).stdout),
  })
  const answer = async (path: string, login: string, body: string): Promise<string> => {
    if (login !== `Basic ${btoa(Object.values(LOGIN).join(':'))}`) return 'wrong password'
    const { fqdn, value } = JSON.parse(body) as Record<'fqdn' | 'value', string>
    const isAdded = path === '/present'
    await (isAdded ? onRecord?.(fqdn) : onRemoval?.())
    const line = `${fqdn} TXT "${value}"`
    await zone?.set(isAdded ? [...zone.records, line] : zone.records.filter((one) => one !== line))
    await fetch(`http://${records}/${isAdded ? 'set-txt' : 'clear-txt'}`, {
      method: 'POST',
      body: JSON.stringify({ host: fqdn, value }),
    })
    return body
  }
  const provider = createServer((request, response) => {
    void text(request)
      .then((body) => answer(request.url ?? '', request.headers.authorization ?? '', body))
      .catch(String)
      .then((body) => response.end(body))
  })
  await once(provider.listen(0, host), 'listening')
  stack.defer(() => provider.close().closeAllConnections())
  const endpoint = `http://${host}:${(provider.address() as AddressInfo).port}`
  const account = {
    ...{ server: `https://${acme}/dir`, serverCa: readFileSync(certificate, 'utf8') },
    ...{ provider: 'acmeproxy', credentials: { ...LOGIN, ACMEPROXY_ENDPOINT: endpoint } },
    dnsWaitSeconds: 1,
  }
  return { account, root }
}
