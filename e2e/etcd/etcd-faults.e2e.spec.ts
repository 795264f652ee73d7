/** Runs programs/etcd-faults.ts, which checks the etcd API for linearizability under faults. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { expect, it } from 'vitest'

const why = process.geteuid?.() === 0 ? ONLY_LONG : ' (needs root)'

it.skipIf(why)(
  `the etcd API is linearizable under leader partitions and kills${why}`,
  { timeout: 300_000 },
  async () => {
    const program = join(import.meta.dirname, 'programs/etcd-faults.ts')
    const args = ['--conditions=@mycelium/source', program, '2']
    const { stdout } = await promisify(execFile)(process.execPath, args)
    expect(stdout).toMatch(/is cut off.*\n.*is killed.*\nlinearizable: \d{3,} calls/)
  },
)
