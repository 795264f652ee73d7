import { expect, test } from 'vitest'
import { TRANSFER_BYTES_MIN, TransferDetector } from '../../src/core/transfer-detector.ts'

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
