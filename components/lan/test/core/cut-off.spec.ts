import { expect, it } from 'vitest'
import { CutOff } from '../../src/core/cut-off.ts'

it('a gateway cut off from a host reports it, then yields to another until it reconnects', () => {
  const cutOff = new CutOff()
  const at = (now: number, all = ['a']) => [cutOff.note(all, now), cutOff.yields('a', [['b']])]
  expect(at(0)).toEqual([[], false])
  expect(at(6_000)).toEqual([['a'], false])
  expect(at(9_000)).toEqual([['a'], true])
  expect([cutOff.yields('a', []), cutOff.yields('a', [['a']])]).toEqual([false, false])
  expect(at(9_001, [])).toEqual([[], false])
  expect(at(9_002)).toEqual([[], false])
})
