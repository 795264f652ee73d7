/** Measures the round trips to the other machines, publishes them, and derives the sites. */
import { type NodeContext, type Offer, ReconcileLoop } from '@mycelium/component'
import { labelValue, SITE_LABEL, type Sites } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import { RECORD_LIST_MAX } from '../../constants.ts'
import { type GroupedSites, groupSites, SAME_SITE_MS } from '../../core/sites/group-sites.ts'
import type { RoundTripMeter } from '../../core/sites/round-trip-meter.ts'
import type { PrimaryState, WithRegistry } from '../state/running.ts'
import type { SiteConfig } from './settings.ts'
import { writeRoundTrips } from './store.ts'

/** The service under which a node publishes its round trips, each as `NODE MILLISECONDS`. */
const SERVICE = 'mycelium-round-trips'
/** The time between two samples of a peer that is being measured. */
const SAMPLE_INTERVAL_MS = 1_000
/** The time between two passes otherwise. They send nothing while all peers are near. */
const POLL_INTERVAL_MS = 5_000

/** The most peers that are measured at once. Their pings would wait for each other. */
const PINGS_MAX = 8

export type Context = NodeContext & PrimaryState & WithRegistry

export class SiteReconciler implements AsyncDisposable {
  readonly #context: Context
  readonly #meter: RoundTripMeter
  readonly #isLossSurvived: boolean
  #running: Promise<void> | undefined
  #isSampling = false
  #passes = 0
  /** The round trips that this node publishes. A network on one LAN publishes none. */
  #published: readonly (readonly [string, number])[]
  #offers: readonly Offer[] = []
  #cached: { readonly labels: unknown; readonly sites: Sites } | undefined

  constructor(context: Context, meter: RoundTripMeter, config: SiteConfig) {
    this.#context = context
    this.#meter = meter
    this.#isLossSurvived = config.surviveSiteLoss
    this.#published = [...meter.results]
    this.#offer()
  }

  start(signal: AbortSignal): void {
    this.#context.directory.watch?.(() => (this.#cached = undefined), signal)
    const intervalMs = (): number => (this.#isSampling ? SAMPLE_INTERVAL_MS : POLL_INTERVAL_MS)
    const loop = new ReconcileLoop(this.#context, { name: 'sites', intervalMs, signal })
    this.#running = loop.run(async () => {
      // A change of a name has no event.
      this.#cached = undefined
      // A ping to a machine that has just failed must not delay the end of the daemon.
      await unlessAborted(this.#measure(), signal)
      await this.#publish()
    })
  }

  get offers(): readonly Offer[] {
    return this.#offers
  }

  get sites(): Sites {
    const labels = this.#context.labels?.()
    if (this.#cached === undefined || this.#cached.labels !== labels)
      this.#cached = { labels, sites: { ...this.#group(), isLossSurvived: this.#isLossSurvived } }
    return this.#cached.sites
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#running
  }

  /** The members that can have work. Client nodes move about, and have no site. */
  get #machines(): NodeId[] {
    const { registry, membership } = this.#context
    const { authorities = [] } = membership.status().network ?? {}
    return (registry()?.nodes ?? [])
      .filter(({ node, nodeType }) => nodeType !== 'hypha' || authorities.includes(node))
      .map(({ node }) => node)
  }

  get #isInUse(): boolean {
    const { labels, directory } = this.#context
    const isFar = (text: string): boolean => parse(text)[1] >= SAME_SITE_MS
    return (
      [...(labels?.().values() ?? [])].some((own) => labelValue(SITE_LABEL, own) !== undefined) ||
      directory.offersOf(SERVICE).some(({ details }) => details?.['peers']?.some(isFar))
    )
  }

  #group(): GroupedSites {
    if (!this.#isInUse) return groupSites([])
    const { directory, labels, shownNames } = this.#context
    const [names, labeled] = [shownNames?.(), labels?.()]
    const offers = new Map(directory.offersOf(SERVICE).map((one) => [one.node, one.details]))
    return groupSites(
      this.#machines.map((node) => ({
        node,
        name: names?.get(node) ?? node,
        label: labelValue(SITE_LABEL, labeled?.get(node)),
        roundTrips: new Map(offers.get(node)?.['peers']?.map(parse).filter(isPlausible)),
      })),
    )
  }

  async #measure(): Promise<void> {
    const { fabric } = this.#context
    const meter = this.#meter
    const machines = new Set<string>(this.#machines)
    // The registry is empty until this node has reached the shared state.
    if (!machines.has(fabric.nodeId)) return
    for (const node of meter.results.keys()) if (!machines.has(node)) meter.forget(node)
    // A peer without a round trip has no link, or has not answered on a new one.
    const peers = fabric.peers.filter(
      (one) => machines.has(one.peer) && one.roundTripMs !== undefined,
    )
    meter.keepSeries(new Set(peers.map(({ peer }) => peer)))
    for (const { peer, roundTripMs = Infinity } of peers) {
      if (meter.isMeasured(peer) || roundTripMs < SAME_SITE_MS) meter.add(peer, roundTripMs)
    }
    const open = peers.filter(({ peer }) => !meter.isMeasured(peer))
    this.#isSampling = open.length > 0
    const sample = async ({ peer }: { readonly peer: NodeId }): Promise<void> => {
      const ms = await fabric.measureRoundTripMs?.(peer)
      if (ms !== undefined) meter.add(peer, ms)
    }
    // A peer may have seemed far only because it was busy, so each pass tries one of them again.
    const far = peers.filter(({ peer }) => (meter.results.get(peer) ?? 0) >= SAME_SITE_MS)
    const again = far[this.#passes++ % far.length]
    await Promise.all((this.#isSampling || !again ? open.slice(0, PINGS_MAX) : [again]).map(sample))
  }

  async #publish(): Promise<void> {
    const all = [...this.#meter.results].sort(
      ([one, ms], [other, otherMs]) => ms - otherMs || (one < other ? -1 : 1),
    )
    const isWanted = all.some(([, ms]) => ms >= SAME_SITE_MS) || this.#isInUse
    // A record has limited room. Even steps keep some peers at each distance.
    const step = Math.ceil(all.length / RECORD_LIST_MAX)
    const next = isWanted ? all.filter((_, index) => index % step === 0) : []
    if (next.join() === this.#published.join()) return
    this.#published = next
    this.#offer()
    await writeRoundTrips(this.#context.folder, next)
  }

  #offer(): void {
    const peers = this.#published.map((one) => one.join(' '))
    this.#offers = peers.length === 0 ? [] : [{ service: SERVICE, details: { peers } }]
  }
}

function parse(text: string): [node: string, ms: number] {
  const [node = '', ms] = text.split(' ')
  return [node, Number(ms)]
}

function isPlausible([, ms]: readonly [string, number]): boolean {
  return Number.isSafeInteger(ms) && ms > 0
}
