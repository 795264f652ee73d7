/**
 * usage: failing-primary.ts FOLDER
 *
 * Runs a sole replica, prints `leads`, and puts keys until that fails, because the caller takes the
 * disk away. Then it prints what still works, one line each.
 */
import { createSystemClock, createSystemRandom } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createPrimary, foundGroup } from '../../src/index.ts'

const [folder = ''] = process.argv.slice(2)
const say = (line: string): void => void process.stdout.write(`${line}\n`)
// Without a handler, this signal kills the process.
process.on('SIGXFSZ', () => {})
const clock = createSystemClock()
const random = createSystemRandom()
const self = 'alone' as NodeId
const transport = () => {
  const [one] = createMemoryTransports({ clock }, [self], { messageBytesMax: 2 ** 21 }).transports
  if (one === undefined) throw new Error('no transport')
  return one
}
const transports = { raft: transport(), primary: transport(), leases: transport() }
const policy = { refusal: () => undefined, membersRefusal: () => undefined }
await foundGroup({ random }, { folder, self })
const deps = { clock, random, logger: { log: () => {} }, transports, policy }
const primary = createPrimary(deps, { folder })
await primary.start()
await primary.state.get('kv/a')
say('leads')
for (;;) {
  const put = { type: 'put', key: 'kv/a', value: random.bytes(1_000) } as const
  const { isLeader } = primary.status()
  if (!isLeader) break
  const patience = { signal: AbortSignal.timeout(1_000) }
  await primary.state.transact({ compare: [], success: [put] }, patience).catch(() => {})
}
const { phase, isLeader, message } = primary.status()
say(`${phase}, ${isLeader ? 'leads' : 'leads no more'}: ${message}`)
const patience = { signal: AbortSignal.timeout(1_000) }
say(
  await primary.members(patience).then(
    () => 'answers',
    () => 'does not answer',
  ),
)
await primary.stop()
say('stopped')
