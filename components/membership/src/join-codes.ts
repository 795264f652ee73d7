/** The daemon's join codes: it issues them, and answers mDNS queries for them. */
import type { NodeCommands, ResultOf } from '@mycelium/component'
import { type Fabric, isLoopbackOnly, type LanDiscovery, startLanDiscovery } from '@mycelium/fabric'
import { type CodeIssuer, createCodeIssuer, type CreateCodeInit } from '@mycelium/identity'
import type { Clock, Logger } from '@mycelium/interface'
import type { NodeParts } from './node-parts.ts'

/** How often the daemon checks whether it still has a code to answer for. */
const SWEEP_INTERVAL_MS = 3_600_000

/** Returns the mDNS name of a code. It contains only the code's public tag. */
export function mdnsNameOf(tag: string): string {
  return `_join-${tag.toLowerCase()}._udp.local`
}

interface Deps {
  readonly clock: Clock
  readonly logger: Logger
  readonly parts: NodeParts
  /** The node's setting `listen`. */
  readonly listen: readonly string[]
}

export class JoinCodes implements AsyncDisposable {
  readonly encrypter: CodeIssuer['encrypter']
  readonly #deps: Deps
  readonly #issuer: CodeIssuer
  /** The responder. It runs only while there are codes, whatever the `mdns` setting is. */
  #responder: Promise<LanDiscovery> | undefined
  #cancelSweep = (): void => {}

  constructor(deps: Deps) {
    const { clock, logger, parts } = deps
    this.#deps = deps
    this.#issuer = createCodeIssuer({ clock, logger, ...parts })
    this.encrypter = this.#issuer.encrypter
  }

  async create(init: CreateCodeInit, node: Fabric): Promise<ResultOf<NodeCommands['code.create']>> {
    const { listen } = this.#deps
    const created = this.#issuer.create(init)
    const isFor = (name: string): boolean => this.#issuer.tags().map(mdnsNameOf).includes(name)
    this.#responder ??= startLanDiscovery(this.#deps, { listen, answers: { node, isFor } })
    this.#sweep()
    await this.#responder
    return { ...created, isDiscoverable: !isLoopbackOnly(listen) }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#cancelSweep()
    const responder = this.#responder
    this.#responder = undefined
    // `create` has reported a failure to start.
    const started = await responder?.catch(() => undefined)
    started?.[Symbol.dispose]()
  }

  #sweep(): void {
    const { clock } = this.#deps
    this.#cancelSweep()
    if (this.#issuer.tags().length === 0) return void this[Symbol.asyncDispose]()
    this.#cancelSweep = clock.schedule(clock.now() + SWEEP_INTERVAL_MS, () => this.#sweep())
  }
}
