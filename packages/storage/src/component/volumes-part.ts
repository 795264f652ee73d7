import type { NodeContext, Offer } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import type { NodeLinks } from '@mycelium/rhizomorph/component'
import type { PrimaryState } from '@mycelium/spores/component'
import { createEmbeddedEngine, type EmbeddedEngine } from '../embedded-engine.ts'
import { StorageClosedError } from '../errors.ts'
import { type Answer, Calls, type Question } from './calls.ts'
import type { VolumeView } from './commands.ts'
import { Definitions } from './definitions.ts'
import { Desk, type DeskDeps } from './desk.ts'
import { GuardedChannels } from './guarded-channels.ts'
import { Holders } from './holders.ts'
import { Holdings } from './holdings.ts'
import { Members } from './members.ts'
import type { VolumesConfig } from './settings.ts'
import { Sockets } from './sockets.ts'
import { Steward } from './steward.ts'
import { describeCopy, Sweeper } from './sweeper.ts'
import { repeat } from './waiting.ts'

export type VolumesPartDeps = NodeContext & NodeLinks & PrimaryState

/** The engine of a node, and all that stands around it. */
export class VolumesPart implements AsyncDisposable {
  readonly desk: Desk
  readonly sockets: Sockets
  readonly #deps: DeskDeps & { readonly engine: EmbeddedEngine; readonly folder: string }
  readonly #sweeper: Sweeper
  readonly #stewards = new Map<string, Steward>()
  readonly #stop = new AbortController()
  readonly #running: Promise<unknown>

  static async start(context: VolumesPartDeps, config: VolumesConfig): Promise<VolumesPart> {
    const { fabric, folder, links } = context
    const lanes = {
      hosts: links.hosts.listen,
      port: config.volumePort,
      reachable: () => links.hosts.reachable,
    }
    const channels = new GuardedChannels(context.channels)
    const engine = createEmbeddedEngine(
      { ...context, channels },
      { self: fabric.nodeId, folder, lanes, slowMs: config.volumeSlowMs },
    )
    await engine.start()
    return new VolumesPart({ ...context, engine }, channels, config)
  }

  private constructor(
    context: VolumesPartDeps & { readonly engine: EmbeddedEngine },
    guarded: GuardedChannels,
    config: VolumesConfig,
  ) {
    const { engine, logger } = context
    const { signal } = this.#stop
    const self = context.fabric.nodeId
    const calls = new Calls({ ...context, self, answer: (...given) => this.#answer(...given) })
    const base = { ...context, self, calls, definitions: new Definitions(context), stopped: signal }
    this.#deps = {
      ...base,
      holders: new Holders(base),
      holdings: new Holdings(base),
      members: new Members(base, config),
    }
    this.desk = new Desk(this.#deps)
    this.sockets = new Sockets(this.desk)
    this.#sweeper = new Sweeper(this.#deps, context.folder)
    guarded.mayOpen = (node, id) => this.#mayUse(node, id) && this.#sweeper.barred !== id
    engine.addEventListener('damaged', ({ detail }) =>
      logger.log('error', 'a block of a volume is whole on no copy', detail),
    )
    const isKept = (id: string): boolean =>
      this.#stewards.get(id)?.view?.copies.some(({ node }) => node === self) ?? false
    this.#running = repeat({ ...context, signal }, [
      () => calls.serve(signal),
      () => guarded.review(),
      () => this.#follow(config),
      () => this.#sweeper.sweep(isKept, signal),
    ])
  }

  get isBusy(): boolean {
    return this.#sweeper.hasWork
  }

  get offers(): readonly Offer[] {
    return [this.#deps.members.offer]
  }

  get nativeRequests(): number {
    return this.#deps.engine.nativeRequests
  }

  get views(): readonly VolumeView[] {
    return [...this.#stewards.values()].flatMap(({ view }) => view ?? [])
  }

  /** What keeps this node from serving until a person helps. */
  get trouble(): string | undefined {
    const full = this.views.find(({ waitsFor }) => waitsFor === 'full')
    return full && `${full.name}: ${full.message}`
  }

  get statusFields(): { readonly volumes?: string } {
    const { views } = this
    if (views.length === 0) return {}
    const ill = views.filter(({ state }) => state !== 'healthy')
    const first = ill.find(({ state }) => state !== 'degraded') ?? ill[0]
    const why = first ? `; ${first.name}: ${first.message}` : ''
    return { volumes: `${views.length - ill.length} of ${views.length} healthy${why}` }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { holdings, engine, definitions } = this.#deps
    this.#stop.abort(new StorageClosedError())
    await this.#running
    await Promise.all([...this.#stewards.values()].map((steward) => steward.stop()))
    await holdings[Symbol.asyncDispose]()
    await engine.stop()
    await definitions[Symbol.asyncDispose]()
  }

  async #follow(config: VolumesConfig): Promise<void> {
    const { all } = this.#deps.definitions
    for (const volume of all) {
      const steward = this.#stewards.get(volume.id)
      if (steward) steward.volume = volume
      else this.#stewards.set(volume.id, new Steward(this.#deps, config, volume))
    }
    for (const [id, steward] of this.#stewards) {
      if (all.some((volume) => volume.id === id)) continue
      this.#stewards.delete(id)
      await steward.stop()
    }
  }

  #mayUse(node: NodeId, id: string): boolean {
    const { definitions, members } = this.#deps
    return members.usersOf(definitions.all.find((volume) => volume.id === id)).includes(node)
  }

  async #answer(from: NodeId, question: Question, signal: AbortSignal): Promise<Answer> {
    const { holdings, members } = this.#deps
    switch (question.type) {
      case 'figures':
        return await members.ownFigures()
      case 'copy':
        return await describeCopy(this.#deps.folder, question.name)
      case 'use':
        return holdings.useOf(question.id)
      case 'give-way':
        if (this.#mayUse(from, question.id)) await holdings.giveWay(question.id)
        return holdings.useOf(question.id)
      case 'errand':
        if (!members.authorities.includes(from)) throw new Error('only full nodes change volumes')
        return await holdings.perform(question.id, question.errand, signal)
    }
  }
}
