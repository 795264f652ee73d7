import { readFileSync } from 'node:fs'

/** The flag of an exiting thread, which no longer runs its program. */
const PF_EXITING = 4

/** Detects a guest that runs although it must not, from the CPU time of its vCPUs. */
export class GuestLife {
  readonly #pid: number
  readonly #before: ReadonlyMap<number, bigint>

  /** @param threads - the vCPU threads of the QEMU `pid`. Their CPU time counts from now on. */
  constructor(pid: number, threads: readonly number[]) {
    this.#pid = pid
    this.#before = new Map(
      threads.flatMap((thread) => {
        const time = runTime(pid, thread)
        return time === undefined ? [] : [[thread, time] as const]
      }),
    )
  }

  /** True if a vCPU has run since construction and is still alive. */
  get hasRun(): boolean {
    return [...this.#before].some(([thread, before]) => {
      const now = runTime(this.#pid, thread)
      return now !== undefined && now > before
    })
  }
}

/** Returns a thread's CPU time in nanoseconds, or undefined if it is exiting or gone. */
function runTime(pid: number, thread: number): bigint | undefined {
  const folder = `/proc/${pid}/task/${thread}`
  try {
    const stat = readFileSync(`${folder}/stat`, 'latin1')
    // The flags are field 9 in proc(5). Count from the end of the name, which may hold anything.
    const flags = Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[6])
    if ((flags & PF_EXITING) !== 0) return undefined
    const [time = ''] = readFileSync(`${folder}/schedstat`, 'latin1').split(' ')
    return BigInt(time)
  } catch {
    return undefined
  }
}
