/** Daemons in this process, and what tests ask them about volumes. */
import { execFile } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { promisify } from 'node:util'
import { clientOf, type NodeStatus, type OptionsOf, type ResultOf } from '@mycelium/component'
import { pathsOf } from '@mycelium/component/cli'
import { VOLUME_COMMANDS, type VolumeView } from '@mycelium/storage/component'
import { expect, vi } from 'vitest'
import type { Daemon } from '../src/daemon.ts'
import { must, mycelium, type Outcome, type Place } from './commands-kit.ts'

/** Bound on one wait: it is seconds, on a busy machine some times as many. */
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
  /** For its next start. */
  settings: { readonly zone?: string } = {}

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

  async start(): Promise<void> {
    const settings = { vms: false, volumeReplaceSeconds: 2, volumeSlowMs: 500 }
    this.#daemon = await this.#place.start(this.#name, { ...settings, ...this.settings })
    const status = await must('status', '--wait', '--timeout', '90', '-o', 'json', ...this.at)
    this.node = (JSON.parse(status) as NodeStatus).node
  }

  async stop(): Promise<void> {
    await this.#daemon?.[Symbol.asyncDispose]()
  }

  /** Types `mycelium volume` and these words. */
  type(words: string): Promise<Outcome> {
    return mycelium('volume', ...words.split(' '), ...this.at)
  }

  ask<Name extends keyof Commands>(
    name: Name,
    input: OptionsOf<Commands[Name]>,
  ): Promise<ResultOf<Commands[Name]>> {
    const paths = pathsOf({ dataDir: this.#place.path(this.#name) })
    return clientOf(VOLUME_COMMANDS)(name, input, { paths })
  }

  /** Attaches it for commands of `qemu-io`. */
  async use(name: string, ...commands: string[]): Promise<void> {
    const { uri } = await this.ask('volume.attach', { name, ttlMs: 60_000 })
    await qemuIo(uri, ...commands).finally(() => this.ask('volume.detach', { name }))
  }

  /** Folders of that volume on this machine. */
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
