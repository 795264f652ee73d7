import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { codeOf } from '@mycelium/component'
import type { Clock } from '@mycelium/interface'
import { messageOf, toDo } from '@mycelium/interface/errors'
import {
  allowedCpusIn,
  hugePartIn,
  type PinnedGuest,
  planPinning,
} from '../../core/supervisor/host-tuning.ts'
import type { VmDefinition } from '../definition.ts'
import type { FailedStarts } from '../offer/failed-starts.ts'
import type { MeasuredHosts } from '../load/reporter.ts'

/** The interval between checks. A new QEMU and a new role are checked at once. */
const CHECK_MS = 10_000
/** The least part of the memory that must have huge pages. The kernel splits a few of them. */
const HUGE_PART_MIN = 0.9

interface TunedGuest extends PinnedGuest {
  readonly vm: VmDefinition
  readonly pid: number
}

/** Pins the vCPUs of this node's guests, checks their huge pages, and reports what they lack. */
export class LocalTuning {
  readonly #clock: Clock
  readonly #reports: FailedStarts
  #checked = ''
  #checkAt = 0
  #isChecking = false

  constructor(clock: Clock, reports: FailedStarts) {
    this.#clock = clock
    this.#reports = reports
  }

  /** Makes a check if one is due. Never rejects. */
  async reconcile(
    hosted: readonly VmDefinition[],
    hosts: Pick<MeasuredHosts, 'get'>,
  ): Promise<void> {
    const guests = hosted.flatMap((vm): TunedGuest[] => {
      const { qemuPid: pid, vcpuThreads, state } = hosts.get(vm.name) ?? {}
      if (!pid || !(vm.tuning?.cpuPinning ?? vm.tuning?.hugePages)) return []
      const threads = vm.tuning?.cpuPinning ? [...new Set(vcpuThreads)] : []
      return [{ vm, pid, threads, isActive: state?.role === 'active' }]
    })
    const key = guests.map(({ pid, isActive }) => `${pid} ${isActive}`).join()
    const now = this.#clock.now()
    if (this.#isChecking || (key === this.#checked && now < this.#checkAt)) return
    this.#checked = key
    this.#checkAt = now + CHECK_MS
    this.#isChecking = true
    for (const guest of guests) {
      const lacks = await Promise.all(
        [pin(guest, guests), checkHugePages(guest)].map((check) => check.catch(describeFailure)),
      )
      const text = lacks.filter(Boolean).join('; ')
      if (text === '') this.#reports.delete(guest.vm)
      else this.#reports.add(guest.vm, text)
    }
    this.#isChecking = false
  }
}

/** A QEMU that has just ended lacks nothing. */
function describeFailure(error: unknown): string | undefined {
  const hasEnded = ['ENOENT', 'ESRCH'].includes(codeOf(error))
  return hasEnded ? undefined : `its QEMU cannot be inspected: ${messageOf(error)}`
}

async function pin(
  { pid, threads }: TunedGuest,
  all: readonly TunedGuest[],
): Promise<string | undefined> {
  const cpusOf = async (thread: number): Promise<number[]> =>
    allowedCpusIn(await readFile(`/proc/${pid}/task/${thread}/status`, 'utf8'))
  const cpus = await cpusOf(pid)
  const plan = planPinning(all, cpus)
  for (const thread of threads) {
    const wanted = `${plan.get(thread) ?? cpus.join()}`
    if ((await cpusOf(thread)).join() === wanted) continue
    try {
      await promisify(execFile)('taskset', ['-pc', wanted, `${thread}`], { timeout: CHECK_MS })
    } catch (error) {
      const why = messageOf(error).trim().split('\n').at(-1)
      return toDo(
        `its vCPUs are not pinned: ${why}`,
        'check that taskset of util-linux works there',
      )
    }
  }
  if (threads.every((thread) => plan.has(thread))) return undefined
  return toDo(
    `its vCPUs are not pinned, because the pinned VMs need more than the ${cpus.length} CPUs ` +
      'there',
    'lower cpuCores, or move a VM away',
  )
}

async function checkHugePages({ vm, pid }: TunedGuest): Promise<string | undefined> {
  if (!vm.tuning?.hugePages) return undefined
  const part = hugePartIn(await readFile(`/proc/${pid}/smaps`, 'utf8'), vm.memoryMebibytes)
  if (part >= HUGE_PART_MIN) return undefined
  // The text has no figure, because each new text is a write to the shared state.
  return toDo(
    `${part === 0 ? 'none' : 'only a part'} of its memory has huge pages`,
    'write madvise to enabled and defrag in /sys/kernel/mm/transparent_hugepage, free memory, ' +
      'and boot it again',
  )
}
