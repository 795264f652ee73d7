/**
 * Fills the disk under a log, and prints the outcome of each step.
 *
 * usage: full-disk-log.ts FOLDER
 */
import { rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { openDiskLog } from '../../../src/index.ts'
import { append, recordOf, SEGMENT_BYTES, START } from '../disk-kit.ts'

const [mountPoint = ''] = process.argv.slice(2)
const filler = join(mountPoint, 'filler')
const folder = join(mountPoint, 'log')
const say = (line: string): void => void process.stdout.write(`${line}\n`)
const fill = (): void => {
  const { bavail, bsize } = statfsSync(mountPoint)
  writeFileSync(filler, Buffer.alloc(bavail * bsize))
}
const codeOf = (error: unknown): string => String((error as { code?: unknown }).code)

let durable = 1
{
  await using log = await openDiskLog({ folder, start: START, segmentBytes: SEGMENT_BYTES })
  await append(log, recordOf(2))
  fill()
  const failed = new Promise<void>((resolve) => {
    log.failed.addEventListener('abort', () => resolve())
  })
  for (let index = 3; !log.failed.aborted && index < 1_000; index++) {
    const durably = append(log, recordOf(index, index, 2_000)).then(() => {
      durable = index
    })
    await Promise.race([failed, durably])
  }
  say(`failed: ${codeOf(log.failed.reason)}, after some: ${durable > 5}`)
  log.append(recordOf(durable + 1), true, () => say('called back after a failure'))
  const { id, membership } = START
  const saving = log.saveSnapshot({ id: { ...id, index: 2 }, membership, parts: [] }, 1)
  say(await saving.then(() => 'saved', codeOf))
}
rmSync(filler)
{
  await using log = await openDiskLog({ folder, segmentBytes: SEGMENT_BYTES })
  say(`found: ${log.storage.lastIndex - durable} more than was called back`)
  fill()
  const parts = [new Uint8Array(100_000)]
  const { id, membership } = START
  const saving = log.saveSnapshot({ id: { ...id, index: 3 }, membership, parts }, 1)
  say(`snapshot: ${await saving.then(() => 'saved', codeOf)}`)
  say(`failed: ${codeOf(log.failed.reason)}`)
}
rmSync(filler)
{
  await using log = await openDiskLog({ folder, segmentBytes: SEGMENT_BYTES })
  await append(log, recordOf(log.storage.lastIndex + 1))
  say(`goes on after ${log.storage.snapshot()?.id.index}`)
}
