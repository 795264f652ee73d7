import { expect, it } from 'vitest'
import {
  type ComponentStep,
  type ComponentView,
  LINGER_MS,
  nextStep,
  RETENTION_MS,
} from '../../src/core/component-steps.ts'

const STORED: ComponentView = {
  wanted: 'new',
  loaded: undefined,
  isNeeded: false,
  isStored: true,
  isFullNode: false,
  idleMs: 0,
  failures: undefined,
}

it.each<[Partial<ComponentView>, ComponentStep | undefined]>([
  [{ isStored: false }, undefined],
  [{ isStored: false, isFullNode: true }, 'fetch'],
  [{ isStored: false, isFullNode: true, failures: { count: 1, agoMs: 0 } }, undefined],
  [{ isNeeded: true }, 'load'],
  [{ isNeeded: true, failures: { count: 2, agoMs: 9_999 } }, undefined],
  [{ isNeeded: true, failures: { count: 2, agoMs: 10_000 } }, 'load'],
  [{ isNeeded: true, failures: { count: 2_000, agoMs: 300_000 } }, 'load'],
  [{ isNeeded: true, loaded: 'new', idleMs: RETENTION_MS }, undefined],
  [{ isNeeded: true, loaded: 'old' }, 'load'],
  [{ isNeeded: true, loaded: 'old', failures: { count: 1, agoMs: 0 } }, 'unload'],
  [{ loaded: 'old' }, 'unload'],
  [{ loaded: 'old', wanted: undefined }, 'unload'],
  [{ loaded: 'new', idleMs: LINGER_MS - 1 }, undefined],
  [{ loaded: 'new', idleMs: LINGER_MS }, 'unload'],
  [{ idleMs: RETENTION_MS - 1 }, undefined],
  [{ idleMs: RETENTION_MS }, 'evict'],
  [{ idleMs: RETENTION_MS, isFullNode: true }, undefined],
  [{ wanted: undefined, isStored: false, isFullNode: true }, undefined],
])('with %j, the next step is %s', (changes, step) => {
  expect(nextStep({ ...STORED, ...changes })).toBe(step)
})
