/** Checks under arm64 emulation that a program gives the outputs and snapshots of x86-64. */
import { test } from 'node:test'
import { checkStoredFormats } from './program/kit/exerciser.ts'

void test('a program takes the snapshot that it takes on x64, and continues from that one', () => {
  checkStoredFormats()
})
