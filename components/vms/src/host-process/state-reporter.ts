import { isDeepStrictEqual } from 'node:util'
import { explainError } from '@mycelium/component'
import type { Stall } from '@mycelium/component/core'
import { createLineSink, withoutBlocking } from '@mycelium/component/diagnostics'
import { diskRefusalOf } from '@mycelium/disk'
import { type BootingEvents, type EndophyteHost, MachineStateError } from '@mycelium/endophyte'
import type { Clock } from '@mycelium/interface'
import { type Advised, messageOf } from '@mycelium/interface/errors'
import type { FailingConnection, PortRange } from '@mycelium/interface/net'
import { pause } from '@mycelium/interface/system'
import type { FromHost, HostState, Takeover } from '../host-protocol/host-wire.ts'

type Pace = NonNullable<HostState['pace']>

/** The minimum interval between reports of statistics, which change with every checkpoint. */
const FIGURES_MS = 1_000
/** The interval for a delay that has not changed. The host checks for faults at its multiples. */
const STEADY_MS = 3_000

/** Clears what only an active host reports. */
const NOT_ACTIVE: Partial<HostState> = {
  ...{ tier: undefined, checkpoints: undefined, epochMs: undefined, pauseMs: undefined },
  ...{ lagMs: undefined, backlogPages: undefined, pace: undefined, delay: undefined },
  ...{ backupCount: undefined, copies: undefined, memory: undefined, excluded: undefined },
  isDiskHung: false,
}

/**
 * Reports the VM's state on this host to the daemon, and repeats all of it to a restarted daemon.
 */
export class StateReporter {
  readonly #tell: (message: FromHost) => void
  readonly #countSent: () => number
  #state: HostState = { role: 'starting', text: 'starting', hasMemory: false }
  #machine: Extract<FromHost, { readonly type: 'machine' }> | undefined
  #takeover: Takeover | undefined
  #toldAt = 0
  readonly #writeLine = createLineSink(withoutBlocking(process.stdout), (count) =>
    this.#log(`${count} lines were dropped, because the log could not be written`),
  )

  /** @param countSent - returns `HostState.sentBytes`, which each report brings up to date */
  constructor(tell: (message: FromHost) => void, countSent = (): number => 0) {
    this.#tell = tell
    this.#countSent = countSent
  }

  /** True if this process has memory from which the guest runs or could resume. */
  get hasMemory(): boolean {
    return this.#state.hasMemory === true
  }

  get qemuPid(): number | undefined {
    return this.#machine?.pid
  }

  tellAll(): void {
    this.#tell({ type: 'state', state: this.#state })
    if (this.#machine) this.#tell(this.#machine)
    if (this.#takeover) this.#tell({ type: 'takeover', takeover: this.#takeover })
  }

  has(role: 'active' | 'backup'): void {
    // A standby may already have taken over.
    if (this.#state.role !== 'starting') return
    this.#change({ role, text: role === 'active' ? 'runs it' : 'waits' })
  }

  /** Reports that this standby has got the lease, and will boot the guest. */
  boots(): void {
    this.#change({ isBooting: true })
  }

  /** Reports that this standby has booted the guest. */
  booted(boot: NonNullable<HostState['boot']>): void {
    this.#change({ role: 'active', boot })
  }

  bootsEarly(event: BootingEvents['early-boot']): void {
    this.#log(`early boot ${event.state}${'reason' in event ? `: ${event.reason}` : ''}`)
  }

  rebooted(reboot: NonNullable<HostState['reboot']>): void {
    this.#log(`rebooted: ${JSON.stringify(reboot.phasesMs)}`)
    this.#tell({ type: 'state', state: { ...this.#state, reboot } })
  }

  /** @param reason - undefined if the VM was stopped here */
  ended(reason: unknown): void {
    if (diskRefusalOf(reason)) return this.failed(explainError(reason))
    const text = messageOf(reason ?? 'the VM was stopped')
    const unfit = reason instanceof MachineStateError ? { unfit: lineOf(reason.reason) } : {}
    this.#change({ role: 'ended', text, ...unfit })
  }

  /** Reports why this host could not take or keep its role. */
  failed({ message: text, remedy }: Advised): void {
    this.#change({ role: 'ended', text, hasFailed: true, ...(remedy && { remedy }) })
  }

  /** Reports a port of this process that lies outside the range that it was given. */
  listensOn(ports: readonly (number | undefined)[], range: PortRange | undefined): void {
    const fallbackPort =
      range && ports.find((one) => one && (one < range.first || one > range.last))
    if (fallbackPort !== undefined) this.#change({ fallbackPort })
  }

  cannotConnect(failing: FailingConnection[]): void {
    this.#change({ failing })
  }

  stalled(stall: Stall): void {
    this.#log(`stalled: ${JSON.stringify(stall)}`)
    this.#tell({ type: 'state', state: { ...this.#state, stall } })
  }

  says(text: string): void {
    this.#change({ text })
  }

  /** Says a text until the result is disposed of, and then the former one again. */
  saysMeanwhile(text: string): Disposable {
    const former = this.#state.text
    this.says(text)
    return { [Symbol.dispose]: () => void (this.#state.text === text && this.says(former)) }
  }

  lacksMemory(memory: HostState['memory']): void {
    if (memory !== this.#state.memory) this.#change({ memory })
  }

  notMoved(attempt: string, why: string): void {
    this.#change({ text: `not moved: ${why}`, notMoved: { attempt, why } })
  }

  listen(host: Pick<EndophyteHost, 'addEventListener'>): void {
    host.addEventListener('status', ({ detail }) => this.#change({ text: detail.text }))
    host.addEventListener('machine', ({ detail }) => {
      const { pid, vcpuThreads } = detail
      this.#machine = { type: 'machine', pid, vcpuThreads: [...vcpuThreads] }
      this.#tell(this.#machine)
    })
    host.addEventListener('fault', ({ detail: { name, isPresent } }) => {
      if (name === 'disk-missing') this.#change({ isDiskMissing: isPresent })
      else this.#change({ hungQemuPid: isPresent ? this.#machine?.pid : undefined })
    })
    host.addEventListener('lease-pause', ({ detail }) => {
      this.#change({ isLeaseLate: detail.isPaused })
    })
    host.addEventListener('output', ({ detail }) => {
      this.#tell({ type: 'output', lines: [...detail.lines] })
    })
    host.addEventListener('takeover', ({ detail }) => {
      const { epoch, fencing, missedAt, grantedAt, loadedAt } = detail
      this.#takeover = { epoch, fencing: String(fencing), missedAt, grantedAt, loadedAt }
      this.#tell({ type: 'takeover', takeover: this.#takeover })
      this.#change({ role: 'active', text: `took over at epoch ${epoch}` })
    })
    host.addEventListener('copy', ({ detail: { id, percent } }) => {
      const { [id]: _, ...copies } = this.#state.copies ?? {}
      if (percent !== undefined)
        return this.#change({ copies: { ...copies, [id]: percent }, text: `copying to ${id}` })
      // The text of a failure stays.
      this.#change({ copies, ...(this.#state.text === `copying to ${id}` && { text: 'runs it' }) })
    })
    host.addEventListener('in-sync', ({ detail }) => {
      this.#change({ backupCount: detail.members.length })
    })
  }

  listenToEpochs(host: EndophyteHost, clock: Clock): void {
    host.addEventListener('excluded', ({ detail: { id, reason } }) => {
      const { [id]: _, ...others } = this.#state.excluded ?? {}
      this.#change({ excluded: { ...others, ...(reason !== undefined && { [id]: reason }) } })
    })
    host.addEventListener('disk-hung', ({ detail }) => {
      this.#change({ isDiskHung: detail.isPresent })
    })
    // The process cannot exit before its disk responds, and the daemon must not count on it.
    void host.ended.then((reason) => {
      if (this.#state.isDiskHung !== true) return
      this.#change({ hasMemory: false })
      this.ended(reason)
    })
    host.addEventListener('tracker', ({ detail: { tier } }) => this.#change({ tier }))
    const hasMemory = (isSo: boolean) => (): void => {
      if (isSo !== this.#state.hasMemory) this.#change({ hasMemory: isSo })
    }
    host.addEventListener('lease', hasMemory(true))
    // What a host has found under one lease is void if the guest returns to it under another.
    host.addEventListener('lease', () => {
      const { isDiskHung, excluded } = this.#state
      if (isDiskHung || excluded) this.#change({ isDiskHung: false, excluded: undefined })
    })
    host.addEventListener('applied', hasMemory(true))
    host.addEventListener('applied', () => {
      if (this.#state.text.startsWith('lost contact')) this.#change({ text: 'waits' })
    })
    host.addEventListener('refused-takeover', hasMemory(false))
    host.addEventListener('stayed', () => {
      this.#takeover = undefined
      this.#change({ ...NOT_ACTIVE, role: 'backup', text: 'waits' })
    })
    host.addEventListener('pacing', ({ detail }) => {
      if (detail.state !== (this.#state.pace?.state ?? 'normal')) {
        this.#change({ pace: paceOf(detail) })
      }
    })
    host.addEventListener('moved', ({ detail: { blackoutMs } }) => {
      if (blackoutMs === undefined || this.#takeover === undefined) return
      this.#takeover = { ...this.#takeover, blackoutMs }
      this.#tell({ type: 'takeover', takeover: this.#takeover })
    })
    host.addEventListener('epoch', ({ detail: { name, pauseMs, lagMs } }) => {
      const now = clock.now()
      if (now < this.#toldAt + FIGURES_MS) return
      this.#toldAt = now
      const { epochMs, backlogPages, pacing } = host.stats() ?? {}
      this.#change({
        checkpoints: Number(name.split('.')[1]),
        pauseMs,
        lagMs,
        ...(pacing && { pace: paceOf(pacing) }),
        ...(epochMs !== undefined && { epochMs }),
        ...(backlogPages !== undefined && { backlogPages }),
      })
    })
  }

  /** Polls the delay and the disk writes until the host has ended. Neither needs a checkpoint. */
  async followFigures(host: Pick<EndophyteHost, 'ended' | 'stats'>, clock: Clock): Promise<void> {
    const end = new AbortController()
    void host.ended.then(() => end.abort())
    while (!end.signal.aborted) {
      const { delay: now, writtenBytes = 0 } = host.stats() ?? {}
      const delay = now && { ...now, delayMs: Math.round(now.delayMs) }
      const isSteady = isDeepStrictEqual(delay, this.#state.delay)
      if (!isSteady || writtenBytes !== this.#state.writtenBytes)
        this.#change({ delay, writtenBytes })
      const ms = isSteady ? STEADY_MS : FIGURES_MS
      await pause(ms - (clock.now() % ms), end.signal, clock)
    }
  }

  #change(change: Partial<HostState>): void {
    const { role, text } = this.#state
    this.#state = { ...this.#state, ...change, sentBytes: this.#countSent() }
    const now = this.#state
    // Also log it, because the daemon may be down when a host ends.
    if (now.role !== role || now.text !== text) this.#log(`${now.role}: ${now.text}`)
    this.#tell({ type: 'state', state: this.#state })
  }

  #log(line: string): void {
    this.#writeLine(`${new Date().toISOString()} ${line}`)
  }
}

/**
 * Returns a message with the first sentence of QEMU's output, which says what is wrong, without the
 * program name.
 */
function lineOf(output: string): string {
  const [sentence = ''] = output.trim().split(/\n|\. (?=[A-Z])/, 1)
  return `its QEMU cannot load the guest: ${sentence.replace(/^qemu-[\w-]+: /, '')}`
}

function paceOf({ state, level, intensity, profile }: Pace): Pace {
  return { state, level, intensity, profile }
}
