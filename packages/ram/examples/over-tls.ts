/** The same over TLS 1.3: each side pins the other's key. Both in one process, to be short. */
import type { NodeId } from '@mycelium/interface'
import { createStandby, createPrimary, createRegion } from '@mycelium/ram'
import { createNodeCertificate, createTlsChannels } from '@mycelium/rhizomorph'

const [writer, keeper] = ['writer' as NodeId, 'keeper' as NodeId]
// Made once on each machine and kept there; only the fingerprints are told to the other.
const keys = { writer: createNodeCertificate(writer), keeper: createNodeCertificate(keeper) }

const there = createTlsChannels(
  {},
  {
    ...keys.keeper,
    local: keeper,
    peers: [{ node: writer, fingerprint: keys.writer.fingerprint }],
    listen: { host: '127.0.0.1', port: 0 },
  },
)
await there.start()
if (there.address === undefined) throw new Error('it does not listen')
const here = createTlsChannels(
  {},
  {
    ...keys.writer,
    local: writer,
    peers: [{ node: keeper, fingerprint: keys.keeper.fingerprint, paths: [there.address] }],
  },
)

const bytes = 2 ** 20
const [ours, theirs] = [createRegion({ bytes }), createRegion({ bytes })]
const primary = createPrimary({ region: ours }, { compression: 'lz4' })
const standby = createStandby({ region: theirs })
await primary.start()
const accepted = there.accept('ram/')[Symbol.asyncIterator]()
primary.attach(await here.open(keeper, 'ram/example'))
const { value: channel } = await accepted.next()
if (channel !== undefined) await standby.attach(channel)

ours.buffer.set(new TextEncoder().encode('still here'))
for (let holders = 0; holders === 0;) {
  const { acknowledged } = await primary.checkpoint()
  holders = (await acknowledged).by.length
}
await standby.promote()
console.log(new TextDecoder().decode(theirs.buffer.subarray(0, 10)))
for (const one of [standby, primary, here, there]) await one.stop()
