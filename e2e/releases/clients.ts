/** Clients of a network from `released-network.ts`. Their credentials are part of its archive. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import { request, type RequestOptions } from 'node:https'
import { connect } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { carryOut } from '../../components/drills/src/node-client.ts'
import { qemuIo } from '../../packages/node/test/volumes-kit.ts'
import { ROUTER, shell, VpnDevice } from '../../e2e/support/vpn-device.ts'
import { addressOf, CLIENT_ADDRESS, DIRECTORY, eventually } from '../support/released-network.ts'

const ETCD_PORT = 2379
const PAGE_PORT = 7751
const RECEIVER_PORT = 8080
const PROCESS_PORT = 7000
const SSH_PORT = 2022
const RECEIVER_TOKEN = 'token-of-the-receiver'

/** Bounds the wait for one response. */
const RESPONSE_MS_MAX = 30_000

/** Configures the nodes that write or read an archive. A scrub would be due after a week. */
export const ARCHIVE_SETTINGS: NodeJS.ProcessEnv = {
  MYCELIUM_ETCD_LISTEN: `0.0.0.0:${ETCD_PORT}`,
  MYCELIUM_VOLUME_SCRUB_DAYS: '0',
}

/** Holds the files that `etcd admit` wrote. */
const ETCD_CLIENT = join(DIRECTORY, 'etcd-client')
/** Holds the files of a person: tokens, the network's CA, and keys for SSH and the VPN. */
export const LAPTOP: string = join(DIRECTORY, 'laptop')

async function post(url: string, options: RequestOptions, body: object): Promise<IncomingMessage> {
  const signal = AbortSignal.timeout(RESPONSE_MS_MAX)
  const sent = request(url, { method: 'POST', agent: false, signal, ...options })
  const [response] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage]
  return response
}

/** Calls a method of the etcd API in its JSON form, such as `kv/range`. */
export async function callEtcd(node: string, method: string, body: object): Promise<unknown> {
  const [ca, cert, key] = ['ca.crt', 'client.crt', 'client.key'].map((file) =>
    readFileSync(join(ETCD_CLIENT, file)),
  )
  const url = `https://${addressOf(node)}:${ETCD_PORT}/v3/${method}`
  return await json(await post(url, { ca, cert, key }, body))
}

/** Logs in to the web page as a browser that trusts only the stored CA. Rejects on a refusal. */
export async function logInToPage(node: string, way: string, body: object): Promise<void> {
  const origin = `https://${addressOf(node)}:${PAGE_PORT}`
  const options = { ca: readFileSync(join(LAPTOP, 'ca.crt')), headers: { origin } }
  const response = await post(`${origin}/login/${way}`, options, body)
  assert.match(JSON.stringify(await json(response)), /^{"secret":/)
}

/** Calls a command by SSH, with the stored key, on a server that has the stored host key. */
export async function callBySsh(node: string, command: string): Promise<unknown> {
  const options = [
    ...['BatchMode=yes', 'IdentitiesOnly=yes', `IdentityFile=${join(LAPTOP, 'id_ed25519')}`],
    ...['HostKeyAlias=garden', `UserKnownHostsFile=${join(LAPTOP, 'known_hosts')}`],
  ].flatMap((option) => ['-o', option])
  const line = ['-F', 'none', ...options, '-p', `${SSH_PORT}`, `api@${addressOf(node)}`]
  const limit = { timeout: RESPONSE_MS_MAX }
  return JSON.parse((await promisify(execFile)('ssh', [...line, 'call', command], limit)).stdout)
}

/** Has the sample counter count once, and returns its response. */
export async function count(node: string): Promise<string> {
  const signal = AbortSignal.timeout(RESPONSE_MS_MAX)
  const socket = connect({ host: addressOf(node), port: PROCESS_PORT, signal }).setEncoding('utf8')
  socket.write('\n')
  let response = ''
  for await (const text of socket as AsyncIterable<string>) {
    response += text
    if (response.endsWith('\n')) return response.trimEnd()
  }
  throw new Error('the counter has closed the connection')
}

/**
 * Starts the stored VPN device behind a router that forwards to the VPN's LAN address, and knocks
 * at a closed port of `host`. The gateway refuses that, but only through a tunnel that works.
 */
export async function knockByVpn(vpnAddress: string, host: string): Promise<void> {
  const router = { prefix: ['env'] }
  const inward = `type nat hook prerouting priority -100; iifname wan dnat to ${vpnAddress};`
  const outward = 'type nat hook postrouting priority 100; iifname wan masquerade;'
  shell(
    router,
    `ip link add wan up type bridge; ip address add ${ROUTER}/24 dev wan`,
    'echo 1 > /proc/sys/net/ipv4/ip_forward',
    `nft 'table ip router { chain inward { ${inward} }; chain outward { ${outward} }; }'`,
  )
  const device = await VpnDevice.start(router, readFileSync(join(LAPTOP, 'vpn.conf'), 'utf8'), 0)
  await eventually('a response through the VPN', async () => {
    assert.equal(await device.knock(host, 80), 'ECONNREFUSED')
  })
  shell(router, 'ip link delete wan0; ip link delete wan; nft delete table ip router')
}

/** Starts a webhook that accepts only alerts with its token. Returns the list of those. */
export async function receiveAlerts(): Promise<readonly unknown[]> {
  const alerts: unknown[] = []
  const server = createServer((request, response) => {
    if (request.headers.authorization !== `Bearer ${RECEIVER_TOKEN}`) response.writeHead(401).end()
    else {
      const accept = (alert: unknown): void => void response.end(String(alerts.push(alert)))
      json(request).then(accept, () => response.writeHead(400).end())
    }
  })
  await once(server.unref().listen(RECEIVER_PORT, CLIENT_ADDRESS), 'listening')
  return alerts
}

/** Runs commands of `qemu-io` on a volume. Rejects if `read -P` finds another pattern. */
export async function useVolume(
  node: string,
  name: string,
  commands: readonly string[],
): Promise<void> {
  const at = { paths: { socket: join(DIRECTORY, node, 'mycelium.sock') } }
  const { uri } = await carryOut('volume.attach', { name }, at)
  await qemuIo(uri, ...commands).finally(() => carryOut('volume.detach', { name }, at))
}
