import { expect, test } from 'vitest'
import {
  applyStateChanges,
  decodeFullState,
  encodeFullState,
  encodeStateChanges,
} from '../../../src/core/checkpoint/state-attachment.ts'
import { encodeDeviceState } from '../../../src/core/checkpoint/state-difference.ts'
import { StateError } from '../../../src/errors.ts'

const filled = (length: number, byte: number) => new Uint8Array(length).fill(byte)
const plain = { head: filled(9, 1), tail: filled(70, 2) }
const base = { ...plain, memory: [filled(1_000, 3), filled(20, 4)] }
const next = { ...base, tail: filled(71, 2), memory: base.memory.with(1, filled(30, 5)) }

test('a machine without device memory keeps the format of the releases', () => {
  expect(encodeFullState(plain)).toEqual(encodeDeviceState(plain))
})

test('the changes hold only the chunks that have changed', () => {
  const changes = encodeStateChanges(base, next)
  expect(changes.length).toBeLessThan(100)
  expect(applyStateChanges(decodeFullState(encodeFullState(base), true), changes)).toEqual(next)
})

test('a state that lacks a part of its memory is refused', () => {
  expect(() => decodeFullState(encodeStateChanges(base, next), true)).toThrow('lacks a chunk')
  for (const length of [0, 3, 6, 500, 1_020]) {
    expect(() => decodeFullState(encodeFullState(base).slice(0, length), true)).toThrow(StateError)
  }
})
