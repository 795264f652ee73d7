/** Generates disk load with fio, for benchmarks. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

interface Direction {
  readonly iops: number
  readonly total_ios: number
}

export interface Requests {
  readonly count: number
  readonly perSecond: number
}

/** Runs one fio job, and returns the totals of its reads and writes. */
export async function fio(args: readonly string[], env?: NodeJS.ProcessEnv): Promise<Requests> {
  const all = ['--name=bench', '--output-format=json', ...args]
  const { stdout } = await promisify(execFile)('fio', all, { env })
  const { jobs } = JSON.parse(stdout.slice(stdout.indexOf('{'))) as {
    readonly jobs: readonly [{ readonly read: Direction; readonly write: Direction }]
  }
  const [{ read, write }] = jobs
  return { count: read.total_ios + write.total_ios, perSecond: read.iops + write.iops }
}
