/** Tests how the primary's core treats a standby that reconnects. */
import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import { LOST_STANDBYS_MAX } from '../../src/constants.ts'
import type { Version } from '../../src/core/epoch.ts'
import {
  A,
  FEW,
  hello,
  join,
  make,
  MANY,
  only,
  pageSet,
  seal,
  types,
  version,
} from '../kit/primary-core.ts'

describe('a standby that reconnects', () => {
  it('resumes with the pages changed since it left', () => {
    const core = make()
    join(core, A, 1)
    core.step({ type: 'lost', standby: A })
    seal(core, 2, pageSet(20, 1))
    core.step({ type: 'attached', standby: A })
    seal(core, 3, pageSet(21, 1))
    const greeted = hello(core, A, version(1))
    expect(types(greeted)).toEqual(['filling', 'offer'])
    expect(only(greeted, 'offer').mode).toBe('resume')
    expect(core.standbys().get(A)?.missingPages).toBe(2)
    const sealed = seal(core, 4, pageSet(22, 1))
    expect(types(sealed)).toEqual(['joining', 'send-epoch'])
    expect(only(sealed, 'send-epoch').pages?.[2]).toBe(0b111_0000)
  })

  it('is filled with the pages changed since it left, if there are many', () => {
    const core = make()
    join(core, A, 1)
    core.step({ type: 'lost', standby: A })
    seal(core, 2, MANY)
    core.step({ type: 'attached', standby: A })
    const greeted = hello(core, A, version(1))
    expect(types(greeted)).toEqual(['filling', 'offer', 'fill'])
    expect(only(greeted, 'offer').mode).toBe('fill')
    expect(only(greeted, 'fill').pages).toEqual(MANY)
  })

  it('resumes from before or after the checkpoint whose acknowledgement was lost', () => {
    for (const applied of [version(1), version(2)]) {
      const core = make()
      join(core, A, 1)
      seal(core, 2, FEW)
      expect(types(core.step({ type: 'lost', standby: A }))).toEqual(['acknowledged'])
      core.step({ type: 'attached', standby: A })
      expect(only(hello(core, A, applied), 'offer').mode).toBe('resume')
      expect(core.standbys().get(A)?.missingPages).toBe(3)
    }
  })

  it('resumes from the checkpoint with which it was joining', () => {
    const core = make()
    core.step({ type: 'attached', standby: A })
    hello(core, A)
    core.step({ type: 'missing', standby: A, pages: FEW })
    seal(core, 1)
    core.step({ type: 'lost', standby: A })
    core.step({ type: 'attached', standby: A })
    expect(only(hello(core, A, version(1)), 'offer').mode).toBe('resume')
  })

  it('resumes after it was lost again before the next checkpoint', () => {
    const core = make()
    join(core, A, 1)
    for (let loss = 0; loss < 3; loss++) {
      core.step({ type: 'lost', standby: A })
      core.step({ type: 'attached', standby: A })
      if (loss === 1) continue // It is lost before its hello.
      expect(only(hello(core, A, version(1)), 'offer').mode).toBe('resume')
    }
  })

  it('is compared if its version is unknown, mismatches its image, or is missing', () => {
    const cases: readonly (readonly [Version | undefined, bigint])[] = [
      [version(5), version(5).root],
      [{ ...version(1), root: 7n }, 7n],
      [{ root: version(1).root, name: { fencing: 2n, counter: 1 } }, version(1).root],
      [version(1), 7n],
      [undefined, 7n],
    ]
    for (const [applied, root] of cases) {
      const core = make()
      join(core, A, 1)
      core.step({ type: 'lost', standby: A })
      core.step({ type: 'attached', standby: A })
      expect(only(hello(core, A, applied, root), 'offer').mode).toBe('compare')
    }
  })

  it('starts from scratch if its process restarted with an all-zero image', () => {
    const core = make()
    join(core, A, 1)
    core.step({ type: 'lost', standby: A })
    core.step({ type: 'attached', standby: A })
    expect(types(hello(core, A))).toEqual(['filling', 'offer', 'find-missing'])
  })

  it('gets a fill offer before its resumed image is overwritten', () => {
    const core = make()
    join(core, A, 1)
    core.step({ type: 'lost', standby: A })
    core.step({ type: 'attached', standby: A })
    hello(core, A, version(1))
    const effects = core.step({ type: 'precopied', changed: MANY })
    expect(types(effects)).toEqual(['offer', 'fill'])
    expect(only(effects, 'offer').mode).toBe('fill')
    // It no longer holds a checkpoint, so its next claim must be verified by comparison.
    core.step({ type: 'lost', standby: A })
    core.step({ type: 'attached', standby: A })
    expect(only(hello(core, A, version(1)), 'offer').mode).toBe('compare')
  })

  it('is remembered until eight other standbys were lost after it', () => {
    for (const others of [LOST_STANDBYS_MAX - 1, LOST_STANDBYS_MAX]) {
      const core = make()
      const ids = Array.from({ length: others }, (_, index) => `other-${index}` as NodeId)
      for (const [index, id] of [A, ...ids].entries()) {
        join(core, id, index + 1)
        core.step({ type: 'lost', standby: id })
      }
      core.step({ type: 'attached', standby: A })
      const { mode } = only(hello(core, A, version(1)), 'offer')
      expect(mode).toBe(others < LOST_STANDBYS_MAX ? 'resume' : 'compare')
    }
  })
})
