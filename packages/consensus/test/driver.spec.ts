/** Tests the limits of a turn and of a restart, at and just past each. */
import { expect, test } from 'vitest'
import { CONSENSUS_MESSAGE_BYTES, SNAPSHOT_BYTES, TURN_MESSAGES_MAX } from '../src/constants.ts'
import { encodeMessage } from '../src/core/messages.ts'
import { entryOf, times } from './core/replica-kit.ts'
import { change, Group } from './group-kit.ts'

/**
 * Returns whether an offer is read that arrives during one write, behind messages of these lengths.
 */
async function isReadBehind(lengthsOf: (offerBytes: number) => number[]): Promise<boolean> {
  const group = await new Group(1, 1).start([0])
  const [member, peer] = [group.machines[0]!, group.machines[1]!]
  member.votes.beforeWrite = () => new Promise(() => {})
  void group.at(0).decide(change('written'))
  await group.clock.advance(0)
  const entries = [entryOf('offered', { proposer: peer.node, expiresAt: group.clock.unixMs() + 1 })]
  const { log } = group.at(0).status
  const offer = encodeMessage({ type: 'offer', log, height: 1, entries, approvals: [] })
  for (const bytes of [...lengthsOf(offer.length).map((it) => new Uint8Array(it)), offer]) {
    peer.transport.send(member.node, bytes)
    await group.clock.advance(0)
  }
  return group.at(0).pending().length === 1
}

test.each([0, 1])('per-turn message and byte limits of a peer, exceeded by %i', async (past) => {
  expect([
    await isReadBehind(() => times(TURN_MESSAGES_MAX - 1 + past, () => 1)),
    await isReadBehind((offerBytes) =>
      times(4, (at) => CONSENSUS_MESSAGE_BYTES - (at === 0 ? offerBytes - past : 0)),
    ),
  ]).toEqual([past === 0, past === 0])
})

test('a snapshot is written after the configured number of heights', async () => {
  const group = await new Group(1).start()
  for (const height of [1, 2, 3, 4]) {
    await group.run(group.at(0).decide(change('a')))
    expect((await group.machines[0]!.votes.readSnapshot()) !== undefined).toBe(height === 4)
  }
})

test('a snapshot is written once SNAPSHOT_BYTES are logged, counting across restarts', async () => {
  const group = new Group(1)
  const { votes } = group.machines[0]!
  group.snapshotHeights = Infinity
  for (let bytes = 0; bytes < SNAPSHOT_BYTES;) {
    expect(await votes.readSnapshot()).toBeUndefined()
    if (votes.heights.length % 32 === 0) await group.start()
    await group.run(group.at(0).decide({ key: 'a', data: new Uint8Array(65_000) }))
    for (const { length } of votes.heights.at(-1)!) bytes += length
  }
  expect(await votes.readSnapshot()).toBeDefined()
})
