/** Checks under arm64 emulation that deterministic modules compute the same bytes as on x64. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { makeDeterministic } from '../src/core/deterministic.ts'
import { DIGEST, digestOfAll } from './kit/arithmetic.ts'

void test('all arithmetic of a deterministic module gives the bytes that it gives on x64', () => {
  assert.equal(digestOfAll(makeDeterministic), DIGEST)
})
