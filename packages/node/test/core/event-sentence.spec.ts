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
  ['something new', {}, 'something new'],
])('%s %j', (event, fields, sentence) => {
  const told = eventSentence(event, fields, BUILT_IN.words)
  if (sentence === undefined) expect(told).toBeUndefined()
  else expect(told).toMatch(sentence)
})
