import { expect, it } from 'vitest'
import { A, B, FEW, hello, join, make, MANY, NONE, pageSet, seal } from '../kit/primary-core.ts'
import { types, version } from '../kit/primary-core.ts'

it('holds the pages that ready standbys lack, and none for those in sync', () => {
  const core = make()
  for (const [standby, pages] of [
    [A, pageSet(0, 2)],
    [B, pageSet(1, 2)],
  ] as const) {
    core.step({ type: 'attached', standby })
    hello(core, standby)
    core.step({ type: 'missing', standby, pages })
  }
  expect(core.step({ type: 'begun' })).toEqual([{ type: 'hold', pages: FEW }])
  const other = make()
  join(other, A, 1)
  expect(other.step({ type: 'begun' })).toEqual([])
})

it('a standby that becomes ready during a capture joins with the next checkpoint', () => {
  const core = make()
  core.step({ type: 'attached', standby: A })
  hello(core, A)
  core.step({ type: 'missing', standby: A, pages: MANY })
  expect(core.step({ type: 'begun' })).toEqual([])
  core.step({ type: 'filled', standby: A, left: NONE, bytes: 1 })
  const sealed = core.step({ type: 'sealed', epoch: { version: version(1), changed: FEW } })
  expect(types(sealed)).toEqual(['acknowledged'])
  expect(types(seal(core, 2))).toEqual(['joining', 'send-epoch'])
})
