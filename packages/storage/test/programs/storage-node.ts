/** An engine process. On each message it attaches the volume, and replies with how to reach it. */
import type { NodeId } from '@mycelium/interface'
import { startNode } from '../start-node.ts'

const [root = '', socketPath = '', self, id = '', path] = process.argv.slice(2)
process.on('disconnect', () => process.exit())
const dataPath = path === 'typescript' ? path : 'auto'
const { engine } = await startNode(
  { root, socketPath },
  { self: self as NodeId, slowMs: 1_000, dataPath },
)

async function attach(ttlMs: number): Promise<void> {
  const writer = await engine.acquire(id, { ttlMs })
  const { continuity: resume } = await engine.status(id)
  const { uri, blockdev } = await engine.attach(id, writer, { resume })
  process.send?.({ uri, blockdev })
}

process.on('message', (ttlMs: number) => void attach(ttlMs))
process.send?.('ready')
