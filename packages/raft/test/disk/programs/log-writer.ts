/**
 * Appends to a log until it is killed, and prints the last durable index.
 *
 * usage: log-writer.ts FOLDER SEED
 */
import { openDiskLog } from '../../../src/index.ts'
import { membershipOf, recordOf, SEGMENT_BYTES, START } from '../disk-kit.ts'

const [folder = '', seed = '1'] = process.argv.slice(2)
const log = await openDiskLog({ folder, start: START, segmentBytes: SEGMENT_BYTES })
let random = Number(seed)
/** Returns a pseudo-random integer from 0 to `max`, inclusive. */
const upTo = (max: number): number => {
  random = (random * 48_271) % 2_147_483_647
  return random % (max + 1)
}
let next = log.storage.lastIndex + 1
let durable = next - 1
let isSaving = false
process.stdout.write(`open ${durable}\n`)
for (;;) {
  const count = upTo(4)
  const record = recordOf(next, next + count, upTo(3) === 0 ? upTo(20_000) : upTo(200))
  const hardState = { term: 1, vote: 'a', commit: durable }
  const last = next + count
  const durably = new Promise<void>((resolve) => {
    log.append({ ...record, hardState }, true, () => {
      durable = last
      process.stdout.write(`${last}\n`)
      resolve()
    })
  })
  next = last + 1
  if (!isSaving && upTo(15) === 0) {
    isSaving = true
    const id = { term: 1, index: durable }
    const parts = [new Uint8Array(upTo(300_000)).fill(durable), new Uint8Array(9).fill(durable)]
    const saved = log.saveSnapshot({ id, membership: membershipOf('a'), parts }, id.index - upTo(9))
    void saved.then(() => {
      isSaving = false
      process.stdout.write(`saved ${id.index}\n`)
    })
  }
  if (upTo(3) > 0) await durably
}
