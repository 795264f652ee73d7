/**
 * The takeover of a throw-away guest between two members. The guest has no network and no disk, so
 * it needs no gateway and takes no address or port. Its committed console output shows the stall.
 */
import { setTimeout } from 'node:timers/promises'
import { codeOf, type Paths } from '@mycelium/component'
import { type CommandContext, type NodeOptions, pathsOf } from '@mycelium/component/cli'
import {
  guestKernelArguments,
  hostArchitecture,
  parseGuestTick,
  prepareGuestImage,
} from '@mycelium/images'
import { messageOf } from '@mycelium/interface/errors'
import { THROWAWAY_OWNER } from '@mycelium/vms'
import { execute, importImage } from '@mycelium/vms/cli'
import { GuestSilence } from '../core/guest-silence.ts'
import type { Takeover } from '../core/hardware-report.ts'
import { median } from '../demo/statistics.ts'
import { DrillFailedError, until } from '../drill/until.ts'
import {
  carryOut,
  type CommandName,
  type CommandOptions,
  type CommandResult,
} from '../node-client.ts'
import { GUEST_NAME, type RunFolder } from './run-folder.ts'
import { type PartSignals, UnmeasurableError } from './schedule.ts'

const MEMORY_MIB = 128
/**
 * The guest writes 1 MB a second, which leaves the link to the owner's guests. It powers itself off
 * after three minutes, in case this process is killed.
 */
const LOAD = {
  memoryMebibytes: 16,
  pagesPerTick: 5,
  tickMs: 20,
  exit: { how: 'poweroff', atTick: 9_000 },
} as const
/** A host reports the lag of one checkpoint in each second. */
const LAG = { samples: 5, intervalMs: 1_100 } as const
/** The time between two reads of the console, which limits the resolution of the silence. */
const POLL_INTERVAL_MS = 20

export interface ThrowawayDeps extends PartSignals {
  /** The options that select the node on this machine. */
  readonly options: NodeOptions
  /** That node's id. */
  readonly self: string
  readonly folder: RunFolder
  readonly context: CommandContext
}

export class ThrowawayGuest {
  readonly #deps: ThrowawayDeps
  readonly #name: string
  readonly #owner: string
  readonly #silence = new GuestSilence()
  /** The position in the guest's console. */
  #after = ''
  /** What the guest was last waiting for. */
  #obstacle: string | undefined

  constructor(deps: ThrowawayDeps) {
    this.#deps = deps
    this.#name = deps.folder.guestName
    this.#owner = THROWAWAY_OWNER + deps.self
  }

  /**
   * Removes what killed runs have left: those of this machine, and a guest of another machine that
   * has powered itself off.
   */
  async removeLeftovers(): Promise<void> {
    const { folder, context } = this.#deps
    const { vms } = await this.#ask('vm.list', {})
    const { images } = await execute('image.list', {}, this.#untilCleanup)
    // This is read last, since a run creates its directory before its guest.
    const inUse = await folder.guestsInUse()
    const isLeft = (name: string): boolean => GUEST_NAME.test(name) && !inUse.includes(name)
    for (const { name, belongsTo, state } of vms) {
      if (!isLeft(name) || !belongsTo?.startsWith(THROWAWAY_OWNER)) continue
      if (belongsTo !== this.#owner && state !== 'stopped') continue
      context.progress(`  removing ${name}, which an earlier run has left`)
      await this.#removeVm(name)
    }
    for (const { name } of images)
      if (isLeft(name)) await execute('image.remove', { name }, this.#untilCleanup)
  }

  /** Creates the guest, kills its active host once, and removes it however that ends. */
  async measure(): Promise<Takeover> {
    try {
      return await this.#measure()
    } finally {
      await this.#remove()
    }
  }

  async #measure(): Promise<Takeover> {
    const { signal, context } = this.#deps
    const { accelerator } = await this.#create()
    const name = this.#name
    await until(async () => (this.#obstacle = await this.#whyNotReady()), {
      signal,
      timeoutMs: Infinity,
      what: 'protection',
    })
    const lagsMs: number[] = []
    for (let sample = 0; sample < LAG.samples; sample++) {
      await setTimeout(LAG.intervalMs, undefined, { signal })
      const { here } = await this.#ask('vm.show', { name })
      if (here?.role === 'active' && here.lagMs !== undefined) lagsMs.push(here.lagMs)
    }
    context.progress(`  killing the host process of ${name}`)
    const silenceMs = await this.#failOver()
    const found = { accelerator, silenceMs, lagMsMedian: median(lagsMs) }
    return { isBetweenMembers: true, guestMebibytes: MEMORY_MIB, ...found }
  }

  /** Removes the guest and its image. It never rejects, so that it cannot hide the result. */
  async #remove(): Promise<void> {
    const { context } = this.#deps
    const name = this.#name
    if (this.#obstacle) context.progress(`  ${name} did not get ready: ${this.#obstacle}`)
    try {
      // Either may exist even if the response to its creation was lost.
      const { vms } = await this.#complete('vm.list', {})
      if (vms.some((vm) => vm.name === name && vm.belongsTo === this.#owner))
        await this.#removeVm(name)
      const { images } = await execute('image.list', {}, this.#untilCleanup)
      if (images.some((image) => image.name === name))
        await execute('image.remove', { name }, this.#untilCleanup)
    } catch (error) {
      context.note(`${name} may be left (${messageOf(error)}). The next report removes it.`)
    }
  }

  async #create(): Promise<CommandResult<'vm.create'>['vm']> {
    const { options, self, context, signal, cleanup } = this.#deps
    const name = this.#name
    const { kernelPath, initrdPath: initrd } = await prepareGuestImage({ signal })
    const append = guestKernelArguments(hostArchitecture(), LOAD)
    const source = { ...options, format: 'kernel', initrd, append } as const
    await importImage([name, kernelPath], source, { ...context, signal: cleanup })
    const wanted = {
      ...{ name, image: name, belongsTo: this.#owner },
      ...{ memoryMebibytes: MEMORY_MIB, network: false, rules: { prefer: [self] } },
    }
    const { hosts, lacks, unable = [] } = await this.#ask('vm.plan', wanted)
    if (hosts.length < 2 || lacks.length > 0) {
      const reasons = [...lacks, ...unable.map(({ node, why }) => `${node}: ${why}`)]
      throw new UnmeasurableError('no-second-host', reasons.join('; '))
    }
    context.progress(`  creating ${name}, a guest of ${MEMORY_MIB} MiB, on ${hosts.join(' and ')}`)
    return (await this.#complete('vm.create', wanted)).vm
  }

  async #whyNotReady(): Promise<string | undefined> {
    const { vm } = await this.#ask('vm.show', { name: this.#name })
    if (vm.state === 'stopped') throw new DrillFailedError(`the guest ${vm.message}`)
    if (vm.protectedBy.length === 0) return vm.message
    const { lines } = await this.#ask('vm.console', { name: this.#name, waitSeconds: 1 })
    return lines.some((line) => parseGuestTick(line)) ? undefined : 'it has not booted'
  }

  /** Returns the longest silence of the guest until it counts on another node. */
  async #failOver(): Promise<number> {
    const silence = this.#silence
    while (silence.node === undefined) await this.#listen()
    const before = silence.node
    let failure: { readonly error: unknown } | undefined
    const asked = this.#ask('vm.failover', { name: this.#name }).catch((error: unknown) => {
      failure = { error }
    })
    while (silence.node === before) {
      if (failure) throw failure.error
      await this.#listen()
    }
    await asked
    if (silence.errors > 0) throw new DrillFailedError('the guest found errors in its memory')
    return Math.round(silence.longestMs)
  }

  async #listen(): Promise<void> {
    await setTimeout(POLL_INTERVAL_MS, undefined, { signal: this.#deps.signal })
    try {
      const asked = { name: this.#name, after: this.#after }
      const { lines, next, node } = await this.#ask('vm.console', asked)
      this.#after = next
      const tick = lines.map((line) => parseGuestTick(line)).findLast(Boolean)
      if (tick && node) this.#silence.observe(tick, node, performance.now())
    } catch (error) {
      // No node runs the guest during the takeover.
      if (codeOf(error) !== 'ERR_NODE_NOT_READY') throw error
    }
  }

  get #untilCleanup(): { readonly paths: Paths; readonly signal: AbortSignal } {
    return { paths: pathsOf(this.#deps.options), signal: this.#deps.cleanup }
  }

  async #removeVm(name: string): Promise<void> {
    await this.#complete('vm.stop', { name, force: true })
    await this.#complete('vm.delete', { name })
  }

  async #ask<Name extends CommandName>(
    name: Name,
    input: CommandOptions<Name>,
    signal = this.#deps.signal,
  ): Promise<CommandResult<Name>> {
    return await carryOut(name, input, { paths: pathsOf(this.#deps.options), signal })
  }

  /** Runs a command that goes on after an abort, so that the cleanup sees its outcome. */
  async #complete<Name extends CommandName>(
    name: Name,
    input: CommandOptions<Name>,
  ): Promise<CommandResult<Name>> {
    return await this.#ask(name, input, this.#deps.cleanup)
  }
}
