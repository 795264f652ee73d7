/**
 * Appends to a log until a write fails partway (`ulimit -f`), and prints each step's outcome.
 *
 * usage: failing-log.ts FOLDER
 */
import { DiskError, openDiskLog } from '../../../src/index.ts'
import { append, recordOf, SEGMENT_BYTES, START } from '../disk-kit.ts'

const [folder = ''] = process.argv.slice(2)
const say = (line: string): void => void process.stdout.write(`${line}\n`)
// Without a handler, this signal would kill the process.
process.on('SIGXFSZ', () => {})
await using log = await openDiskLog({ folder, start: START, segmentBytes: SEGMENT_BYTES })
await append(log, recordOf(2))
const failed = new Promise((resolve) => log.failed.addEventListener('abort', resolve))
// This entry exceeds both the segment size and the file size limit.
log.append(recordOf(3, 3, 400_000), true, () => say('called back: 3'))
log.append(recordOf(4), true, () => say('called back: 4'))
await failed
log.append(recordOf(5), true, () => say('called back: 5'))
const { reason } = log.failed as { reason: unknown }
say(reason instanceof DiskError ? `${reason.code} ${reason.message}` : String(reason))
const { id, membership } = START
const saving = log.saveSnapshot({ id: { ...id, index: 2 }, membership, parts: [] }, 1)
say(
  `snapshot: ${await saving.then(
    () => 'saved',
    (error: unknown) => error === reason,
  )}`,
)
