/** Sends a large image from the command's client to a slow engine, without a guest. */
import { mkdtempSync, rmSync } from 'node:fs'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { type AdminDeps, startAdminServer } from '@mycelium/component/host'
import type { NodeId } from '@mycelium/interface'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { expect, it } from 'vitest'
import { deployProject } from '../../packages/compose/src/component/client.ts'
import {
  deployed,
  SHOP,
  useSharedState,
} from '../../packages/compose/test/component/projects-kit.ts'
import { PrivatePorts } from '../../components/lan/src/component/gateway/private-ports.ts'
import { someVm } from '../../components/lan/test/some-vm.ts'
import { BUILT_IN } from '../../packages/node/src/composition.ts'
import { createUnixChannels } from '../../packages/rhizomorph/src/index.ts'

useSharedState()

const MIB = 2 ** 20
const IMAGE_BYTES = 400 * MIB
/** Each daemon's end of the channel holds up to 64 MiB. The rest covers streams and the kernel. */
const UNDER_WAY_BYTES_MAX = (2 * 64 + 48) * MIB
/** The engine reads this much in each turn of the event loop, which is far less than is offered. */
const TURN_BYTES = 4_096
const [DAEMON, GATEWAY] = ['daemon', 'gateway'] as NodeId[] as [NodeId, NodeId]
const PORT = 7

/** Starts two nodes, and returns the one that reaches the guest through the other. */
async function startNodes(ends: AsyncDisposableStack, folder: string, dial: () => Socket) {
  const start = async (self: NodeId): Promise<PrivatePorts> => {
    const init = { local: self, folder, silenceMs: 120_000 }
    const channels = ends.use(createUnixChannels({}, init))
    await channels.start()
    const ports = new PrivatePorts({
      ...{ self, channels, logger: { log: () => {} }, ...peerDepsOf([DAEMON, GATEWAY]) },
      find: async () => someVm({ gateways: [GATEWAY], privatePorts: [PORT] }),
      gateway: () => (self === GATEWAY ? { serves: () => true, dial } : undefined),
      reached: () => [GATEWAY],
    })
    void ends.use(ports).serve()
    return ports
  }
  await start(GATEWAY)
  return await start(DAEMON)
}

it('takes an image from the client only as fast as the engine reads it', async () => {
  await using ends = new AsyncDisposableStack()
  const folder = mkdtempSync(join(tmpdir(), 'image-'))
  ends.defer(() => rmSync(folder, { recursive: true }))
  const kit = await deployed()
  const ports = await startNodes(ends, folder, () => kit.engine.dial())
  kit.connect = () => ports.connect('db', PORT)
  const deploy = kit.component.handlers['project.deploy'] as (...all: unknown[]) => Promise<unknown>
  const execute: AdminDeps['execute'] = ({ input }, options) => deploy(input, options)
  const deps = { execute, composition: BUILT_IN, checks: () => [], metrics: () => [] }
  const socket = join(folder, 'admin')
  ends.use(await startAdminServer(deps, { socket, version: '1' }))

  let [sentBytes, readBytes, underWayBytesMax] = [0, 0, 0]
  async function* open(): AsyncGenerator<Uint8Array> {
    for (const chunk = new Uint8Array(MIB); sentBytes < IMAGE_BYTES; yield chunk) {
      sentBytes += chunk.length
      underWayBytesMax = Math.max(underWayBytesMax, sentBytes - readBytes)
    }
  }
  kit.engine.readArchive = async (archive) => {
    for await (const { length } of archive as AsyncIterable<Buffer>) {
      readBytes += length
      for (let left = length; left > 0; left -= TURN_BYTES) await setImmediate()
    }
    return ''
  }
  const archives = [{ name: 'large.tar', sha256: 'a'.repeat(64), size: IMAGE_BYTES }]
  await deployProject({ source: { ...SHOP, archives }, open }, { paths: { socket } })
  expect(readBytes).toBe(IMAGE_BYTES)
  expect(underWayBytesMax).toBeLessThan(UNDER_WAY_BYTES_MAX)
}, 300_000)
