/** Runs daemons in this process, with helpers for the volume commands. */
import { execFile } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { promisify } from 'node:util'
import { clientOf, type NodeStatus, type OptionsOf, type ResultOf } from '@mycelium/component'
import { pathsOf } from '@mycelium/component/cli'
import type { AbortOptions, Clock } from '@mycelium/interface'
import { VOLUME_COMMANDS, type VolumeView } from '@mycelium/storage/component'
import { expect, vi } from 'vitest'
import type { Daemon } from '../src/daemon/daemon.ts'
import { must, mycelium, type Outcome, type Place, untilNamed } from './commands-kit.ts'

/** The timeout for one wait. Waits take seconds, and several times longer on a busy machine. */
export const PATIENCE = { timeout: 90_000, interval: 200 }
export const TEST_MS_MAX = 240_000

type Commands = typeof VOLUME_COMMANDS

export class Machine {
  readonly #place: Place
  readonly #name: string
  readonly at: readonly string[]
  readonly copiesFolder: string
  #daemon: Daemon | undefined
  node = ''
  /** The version of the daemon at its next start. */
  version = '0.0.0'
  /** The settings for the daemon's next start. */
  settings: {
    readonly zone?: string
    readonly volumeEngine?: 'ceph'
    readonly volumeReplaceSeconds?: number
    readonly volumeSlowMs?: number
  } = {}

  constructor(place: Place, name: string) {
    this.#place = place
    this.#name = name
    this.at = ['--data-dir', place.path(name)]
    this.copiesFolder = place.path(`${name}/components/volumes/copies`)
  }

  async found(): Promise<void> {
    await must('init', '--name', 'garden', ...this.at)
    await this.start()
  }

  async join(member: Machine, ...options: string[]): Promise<void> {
    const token = await must('token', 'create', ...options, ...member.at)
    await must('join', '--token-file', this.#place.put('token', token), ...this.at)
    await this.start()
  }

  async start(clock?: Clock): Promise<void> {
    const settings = { vms: false, volumeReplaceSeconds: 2, volumeSlowMs: 500 }
    this.#daemon = await this.#place.start(
      this.#name,
      {
        ...settings,
        nodeName: this.#name,
        ...this.settings,
      },
      { version: this.version, ...(clock && { clock }) },
    )
    const status = await must('status', '--wait', '--timeout', '90', '-o', 'json', ...this.at)
    this.node = (JSON.parse(status) as NodeStatus).node
    await untilNamed(this.#daemon)
  }

  async stop(): Promise<void> {
    await this.#daemon?.[Symbol.asyncDispose]()
  }

  /** Runs `mycelium volume` with these arguments. */
  type(words: string): Promise<Outcome> {
    return mycelium('volume', ...words.split(' '), ...this.at)
  }

  ask<Name extends keyof Commands>(
    name: Name,
    input: OptionsOf<Commands[Name]>,
    options?: AbortOptions,
  ): Promise<ResultOf<Commands[Name]>> {
    const paths = pathsOf({ dataDir: this.#place.path(this.#name) })
    return clientOf(VOLUME_COMMANDS)(name, input, { ...options, paths })
  }

  /** Attaches a volume, runs `qemu-io` commands on it, and detaches it. */
  async use(name: string, ...commands: string[]): Promise<void> {
    const { uri } = await this.ask('volume.attach', { name, ttlMs: 60_000 })
    await qemuIo(uri, ...commands).finally(() => this.ask('volume.detach', { name }))
  }

  /** Returns the replica directories of a volume on this machine. */
  copiesOf(name: string): string[] {
    return (existsSync(this.copiesFolder) ? readdirSync(this.copiesFolder) : [])
      .filter((folder) => folder.startsWith(`${name}-`))
      .map((folder) => `${this.copiesFolder}/${folder}`)
  }

  untilHealthyOn(name: string, machines: readonly Machine[]): Promise<VolumeView> {
    const nodesOf = (all: readonly { node: string }[]): string[] =>
      all.map(({ node }) => node).sort()
    return vi.waitFor(async () => {
      const view = await this.ask('volume.show', { name })
      expect([view.state, nodesOf(view.copies)]).toEqual(['healthy', nodesOf(machines)])
      return view
    }, PATIENCE)
  }
}

export async function qemuIo(uri: string, ...commands: string[]): Promise<void> {
  await promisify(execFile)('qemu-io', [
    '-f',
    'raw',
    ...commands.flatMap((one) => ['-c', one]),
    uri,
  ])
}
