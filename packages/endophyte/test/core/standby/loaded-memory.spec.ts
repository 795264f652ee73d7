/** Tests the detection of pages that change when QEMU loads a device state. */
import { createHash } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { countChangedPages, findClockCandidates } from '../../../src/core/standby/loaded-memory.ts'

const PAGE = 4_096
const PAGES = 8

function hashesOf(memory: Buffer): Buffer {
  const pages = Array.from({ length: PAGES }, (_, page) =>
    memory.subarray(page * PAGE, (page + 1) * PAGE),
  )
  return Buffer.concat(
    pages.map((page) => createHash('sha256').update(page).digest().subarray(0, 8)),
  )
}

function writeClock(memory: Buffer, at: number, version: number): void {
  memory.writeUInt32LE(version, at)
  memory.writeUInt32LE(1_800_000_000, at + 4)
  memory.writeUInt32LE(version * 1_000, at + 8)
}

/** Counts the pages that `load` changes, given a state that points to a clock at `at`. */
function changedBy(at: number, load: (memory: Buffer) => void): number {
  const memory = Buffer.alloc(PAGES * PAGE, 0x55)
  writeClock(memory, at, 2)
  writeClock(memory, 6 * PAGE, 2) // the state does not point to this one
  const state = Buffer.alloc(31, 0xff)
  state.writeBigUInt64BE(BigInt(at), 13)
  const checkpoint = { memory, hashes: hashesOf(memory) }
  const candidates = findClockCandidates(state, checkpoint)
  load(memory)
  return countChangedPages(checkpoint, hashesOf(memory), candidates)
}

describe.each([
  ['inside a page', 2 * PAGE + 64],
  ['across two pages', 3 * PAGE - 4],
])('a wall clock %s', (_, at) => {
  it('does not count as a mismatch when KVM updates it', () => {
    expect(changedBy(at, (memory) => writeClock(memory, at, 4))).toBe(0)
  })

  it('does not mask a change to the byte before it', () => {
    const load = (memory: Buffer) => {
      writeClock(memory, at, 4)
      memory[at - 1] = 0
    }
    expect(changedBy(at, load)).toBeGreaterThan(0)
  })

  it('does not mask a change to another page', () => {
    const load = (memory: Buffer) => {
      writeClock(memory, at, 4)
      memory[5 * PAGE] = 0
    }
    expect(changedBy(at, load)).toBe(1)
  })

  it('counts as a mismatch when it changes in a way that KVM would not', () => {
    expect(changedBy(at, (memory) => memory.writeUInt32LE(7, at + 4))).toBe(1)
  })

  it('does not mask a clock that the device state does not point to', () => {
    expect(changedBy(at, (memory) => writeClock(memory, 6 * PAGE, 4))).toBe(1)
  })
})
