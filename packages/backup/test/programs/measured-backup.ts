/**
 * usage: measured-backup.ts REPOSITORY VOLUME SNAPSHOT [FORMER_SNAPSHOT]
 *
 * Backs up a snapshot, building on the newest backup if its snapshot is given. Prints the CPU time
 * of this process and its helper, and its peak memory, as JSON.
 */
import { readFileSync } from 'node:fs'
import { cpuSecondsOf, ownCpuSeconds } from '@mycelium/test-support/cpu-time'
import { openSnapshotVolume } from '@mycelium/volume'
import { openRepository } from '../../src/index.ts'
import { passphrase } from '../backup-kit.ts'

const [url = '', folder = '', to = '', from] = process.argv.slice(2)
await using repository = await openRepository(url, { passphrase })
await using volume = await openSnapshotVolume(folder)
const since = (await repository.list()).backups.at(-1)?.id
const changed =
  from && since ? { since, ranges: await volume.changesSince(from, { to }) } : undefined
const { sentBytes } = await repository.save('disk', volume.openSnapshot(to), { changed })

const helpers = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8').match(/\d+/g) ?? []
const cpuSeconds = helpers.reduce((sum, pid) => sum + cpuSecondsOf(Number(pid)), ownCpuSeconds())
console.log(
  JSON.stringify({ cpuSeconds, sentBytes, peakBytes: 1024 * process.resourceUsage().maxRSS }),
)
