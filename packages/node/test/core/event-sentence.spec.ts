import { expect, it } from 'vitest'
import { BUILT_IN } from '../../src/composition.ts'
import { eventSentence } from '../../src/core/event-sentence.ts'

it.each([
  ['peer up', { peer: '12D' }, '12D is connected'],
  ['VM is in danger', { vm: 'db', why: 'no other node holds it' }, /^db is in danger: no other/],
  ['bootstrap', { failures: 2, message: 'nobody is there' }, 'retrying: nobody is there'],
  ['bootstrap', { failures: 0, message: 'well' }, undefined],
  ['raft member changed', { role: 'leader' }, undefined],
  ['old disks stay', { error: 'EIO', count: 2 }, 'old disks stay: error EIO, count 2'],
  ['the disk is full', { fix: 'make room' }, /^the disk is full\. To do: make room$/],
  ['member:refused', { node: '12D', reason: 'malformed' }, undefined],
  ['member:refused', { address: '/ip4/10.0.0.2', reason: 'busy' }, /^10.0.0.2 was refused: busy$/],
  ['member:refused-by-peer', { node: '12D', reason: 'revoked' }, /^12D has refused this node/],
  ['member alive', { node: '12D' }, undefined],
  ['member away', { node: '12D' }, /^12D is unreachable$/],
  ['the witness works', { third: '@third/a/b' }, /^the witness works$/],
  ['the witness is failing', { third: '@third/a/b', why: 'place-away', error: 'EIO' }, /: EIO$/],
  ['the witness vote changed', { number: 1, holder: 'nobody' }, undefined],
  ['the witness vote changed', { number: 2, holder: '12D/1a99' }, /^12D has taken the vote/],
  ['the witness vote changed', { number: 3, holder: 'nobody' }, /is free again$/],
  ['gateway-host-failed', { purpose: 'vm/photos/port/1' }, /link to a host of photos$/],
  ['something new', {}, 'something new'],
])('%s %j', (event, fields, sentence) => {
  const told = eventSentence(event, fields, BUILT_IN.words)
  if (sentence === undefined) expect(told).toBeUndefined()
  else expect(told).toMatch(sentence)
})
