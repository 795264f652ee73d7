import { expect, test } from 'vitest'
import {
  BUSY_CHECKPOINTS,
  TRANSFER_BYTES_MIN,
  TransferDetector,
  WINDOW_BYTES_MIN,
} from '../../../src/core/checkpoint/transfer-detector.ts'

const last = { resumedAt: 100, pauseMs: 10 }

test('a transfer begins at the threshold, counted over all frames since the checkpoint', () => {
  const detector = new TransferDetector()
  detector.carried(TRANSFER_BYTES_MIN - 1, 200)
  expect(detector.checkpointAt(last)).toBe(Infinity)
  detector.carried(1, 200)
  expect(detector.checkpointAt(last)).toBe(205)
})

test('each frame postpones the checkpoint, and the guest runs for at least one pause', () => {
  const detector = new TransferDetector()
  detector.carried(TRANSFER_BYTES_MIN, 101)
  expect(detector.checkpointAt(last)).toBe(110)
  detector.carried(60, 108)
  expect(detector.checkpointAt(last)).toBe(113)
})

test('a transfer ends with the first checkpoint that has little traffic', () => {
  const detector = new TransferDetector()
  detector.carried(TRANSFER_BYTES_MIN, 0)
  detector.captured()
  detector.carried(TRANSFER_BYTES_MIN - 1, 1)
  expect(detector.isTransferring).toBe(true)
  detector.captured()
  expect(detector.isTransferring).toBe(false)
})

test('a small window does not end at a gap while the guest was idle recently', () => {
  const detector = new TransferDetector()
  detector.idled()
  for (let count = 0; count < BUSY_CHECKPOINTS; count++) {
    detector.carried(TRANSFER_BYTES_MIN, 200)
    expect(detector.checkpointAt(last)).toBe(Infinity)
    detector.captured()
  }
  expect(detector.checkpointAt(last)).toBe(205)
})

test('a large window ends at a gap in any guest', () => {
  const detector = new TransferDetector()
  detector.idled()
  detector.carried(WINDOW_BYTES_MIN, 200)
  expect(detector.checkpointAt(last)).toBe(205)
})

test.each([
  ['a small window', 64, 1_500, true],
  ['a window through a proxy that decrypts it', 1_000, 6_000, true],
  ['a large window and its file', 1_500, 3_600, false],
  ['a request', 1, 1_500, false],
  ['a window beside a writer of much memory', 64, 40_000, false],
])('the checkpoint of %s, %i of %i KiB, is compressed: %s', (_, frames, pages, isCompressed) => {
  const detector = new TransferDetector()
  detector.carried(frames * 1_024, 0)
  detector.captured()
  expect(detector.isCompressible(pages * 1_024)).toBe(isCompressed)
})
