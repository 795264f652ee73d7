import { type Finding, isFullNode } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { formatBridgeAddress } from '../addresses.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'
import { Forwarder } from './forwarder.ts'
import { LinkPort } from './link-port.ts'
import { readServices, serviceLeadingTo } from './passed-on.ts'
import type { BridgeRecord } from './store.ts'
import type { Supervisors } from './supervisors.ts'

type Listener = LinkPort | Forwarder

interface Wanted {
  /** Describes the listener, and identifies it. */
  readonly what: string
  readonly create: () => Listener
  /** The exported service that leads to it. It then stays closed. */
  readonly passedOnBy?: string | undefined
}

/** This node's ports for the other sides of bridges, and for imports with a local address. */
export class Listeners implements AsyncDisposable {
  faults: readonly Finding[] = []
  readonly #context: Context
  readonly #supervisors: Supervisors
  readonly #open = new Map<string, Listener>()
  #services: readonly string[] | undefined

  constructor(context: Context, supervisors: Supervisors) {
    this.#context = context
    this.#supervisors = supervisors
  }

  async reconcile(): Promise<void> {
    this.#services ??= await readServices(this.#context)
    const wanted = this.#context.store.bridges.flatMap((bridge) => [
      ...this.#linkPortOf(bridge),
      ...this.#importPortsOf(bridge),
    ])
    await this.#retain(wanted.filter(({ passedOnBy }) => passedOnBy === undefined))
    const faults: Finding[] = []
    for (const { what, create, passedOnBy } of wanted) {
      if (passedOnBy !== undefined) {
        faults.push(FINDINGS['bridge-chain']({ what, service: passedOnBy }))
        continue
      }
      const listener = this.#open.get(what) ?? create()
      this.#open.set(what, listener)
      await listener.listen().catch((error: unknown) => {
        faults.push(FINDINGS['bridge-port']({ what, error: messageOf(error) }))
      })
    }
    this.faults = faults
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#retain([])
  }

  async #retain(wanted: readonly Wanted[]): Promise<void> {
    for (const [what, listener] of this.#open) {
      if (wanted.some((one) => one.what === what)) continue
      this.#open.delete(what)
      if (listener instanceof Forwarder) listener[Symbol.dispose]()
      else await listener[Symbol.asyncDispose]()
    }
  }

  #linkPortOf({ name: bridge, link: { inviter } }: BridgeRecord): Wanted[] {
    if (!inviter || !isFullNode(this.#context)) return []
    const create = (): Listener =>
      new LinkPort(this.#context, {
        port: inviter.port,
        open: async (subject, options) =>
          await this.#supervisors.of(bridge).open({ type: 'link', bridge, subject }, options),
      })
    return [{ what: `the bridge ${bridge} at port ${inviter.port}`, create }]
  }

  #importPortsOf({ name: bridge, imports }: BridgeRecord): Wanted[] {
    return imports.flatMap(({ name, listen }) => {
      if (!listen?.nodes.includes(this.#context.membership.node)) return []
      const create = (): Listener =>
        new Forwarder({
          ...listen.address,
          open: (_, options) => this.#supervisors.connect({ bridge, name }, options),
        })
      const what = `${name} of ${bridge} at ${formatBridgeAddress(listen.address)}`
      const { bridges } = this.#context.store
      return {
        what,
        create,
        passedOnBy: serviceLeadingTo(listen.address, this.#services ?? [], bridges),
      }
    })
  }
}
