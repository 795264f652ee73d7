import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import {
  decodeResultManifest,
  decodeTaskManifest,
  encodeResultManifest,
  encodeTaskManifest,
  seedOf,
  type TaskManifest,
} from '../../src/by-hash/manifest.ts'
import { BLOB_BYTES_MAX } from '../../src/constants.ts'
import { TaskFrameError } from '../../src/errors.ts'

const name = (sizeBytes: number) => ({ hash: 'ab'.repeat(32), sizeBytes })
const TASK: TaskManifest = {
  source: 'ann' as NodeId,
  module: name(BLOB_BYTES_MAX),
  input: name(BLOB_BYTES_MAX - 1),
  files: [{ ...name(1), path: '/a' }],
  args: ['', 'é'],
  env: ['A=b'],
  memoryBytes: 1,
  timeoutMs: 1,
}
const resultWith = (path: string) => ({
  ...{ exitCode: 0, trap: '', stderr: '', output: name(0) },
  files: [{ ...name(1), path }],
})

it('takes a module and inputs of the largest size, and not a byte more', () => {
  expect(decodeTaskManifest(encodeTaskManifest(TASK))).toEqual(TASK)
  for (const more of [{ module: name(BLOB_BYTES_MAX + 1) }, { input: name(BLOB_BYTES_MAX) }]) {
    const bytes = encodeTaskManifest({ ...TASK, ...more })
    expect(() => decodeTaskManifest(bytes)).toThrow(TaskFrameError)
  }
})

it('seeds a task by what it computes, and not by its node or its limits', () => {
  const elsewhere = { ...TASK, source: 'bob' as NodeId, memoryBytes: 2, timeoutMs: 2 }
  expect(seedOf(elsewhere)).toEqual(seedOf(TASK))
  expect(seedOf({ ...TASK, args: [] })).not.toEqual(seedOf(TASK))
})

it('refuses an output file that would leave its directory', () => {
  const plain = resultWith('a/.../.b')
  expect(decodeResultManifest(encodeResultManifest(plain))).toEqual(plain)
  for (const path of ['..', '../a', 'a/../../b', '/a', 'a/', 'a/./b', 'a\0']) {
    const bytes = encodeResultManifest(resultWith(path))
    expect(() => decodeResultManifest(bytes), path).toThrow(TaskFrameError)
  }
})
