/** Clients of the volumes and of the etcd API of a network from `released-network.ts`. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { carryOut } from '../../packages/drills/src/node-client.ts'
import { qemuIo } from '../../packages/node/test/volumes-kit.ts'
import { addressOf, DIRECTORY } from './released-network.ts'

const ETCD_PORT = 2379

/** Configures the nodes that write or read an archive. A scrub would be due after a week. */
export const ARCHIVE_SETTINGS: NodeJS.ProcessEnv = {
  MYCELIUM_ETCD_LISTEN: `0.0.0.0:${ETCD_PORT}`,
  MYCELIUM_VOLUME_SCRUB_DAYS: '0',
}

/** Holds the files that `etcd admit` wrote. */
export const ETCD_CLIENT: string = join(DIRECTORY, 'etcd-client')

/** Calls a method of the etcd API in its JSON form, such as `kv/range`. */
export async function callEtcd(node: string, method: string, body: object): Promise<unknown> {
  const [ca, cert, key] = ['ca.crt', 'client.crt', 'client.key'].map((file) =>
    readFileSync(join(ETCD_CLIENT, file)),
  )
  const url = `https://${addressOf(node)}:${ETCD_PORT}/v3/${method}`
  const sent = request(url, { method: 'POST', agent: false, ca, cert, key })
  const [response] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage]
  return await json(response)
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
