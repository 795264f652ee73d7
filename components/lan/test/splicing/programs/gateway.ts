/** A gateway with its publisher, as a daemon runs them. The test brings the plan and the offers. */
import type { KnownOffer } from '@mycelium/component'
import type { Clock, NodeId } from '@mycelium/interface'
import { withClockAndRandom } from '@mycelium/interface/system'
import { createLeaseClient } from '@mycelium/lease'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { serveProcedures } from '@mycelium/test-support/namespace-process'
import type { NetworkedVm } from '../../../src/core/networked-vm.ts'
import type { Uplink } from '../../../src/component/edge/uplink.ts'
import { ServiceGateway } from '../../../src/component/gateway/service-gateway.ts'
import { AddressChecker } from '../../../src/component/lan/address-checker.ts'
import { Publisher } from '../../../src/component/lan/publisher.ts'
import type { DatedPlan } from '../../../src/component/lan/store.ts'

const NOBODY = 65_534
const MINUTE_MS = 60_000
const PATIENT_TIMES = { keepAliveMs: MINUTE_MS, silenceMs: 2 * MINUTE_MS, connectMs: MINUTE_MS }
/** How much faster the clock of the address checks runs. */
const SPEED = 10

export interface Init {
  readonly self: NodeId
  readonly address: string
  readonly folder: string
  readonly socketPath: string
  /** Makes it look for its LAN interface without root, so that it cannot hold virtual IPs. */
  readonly isRelay: boolean
  /** Gives its leases and channels a minute, so that hundreds of them last on a busy machine. */
  readonly isPatient: boolean
}

/** What a daemon would learn from the shared state, the directory and its links. */
export interface View {
  readonly plan: DatedPlan
  readonly vms: readonly NetworkedVm[]
  readonly offers: readonly KnownOffer[]
  readonly drained: readonly string[]
}

let view: View
let gateway: ServiceGateway
let publisher: Publisher
let uplink: Uplink | undefined
let checker: AddressChecker
const watches = new Map<string, (isDown: boolean) => void>()

const verbs = {
  async start({ self, address, folder, socketPath, isRelay, isPatient }: Init) {
    const times = isPatient && PATIENT_TIMES
    const channels = createUnixChannels({}, { local: self, folder, ...times })
    const leases = createLeaseClient({}, { self, socketPath })
    await Promise.all([channels.start(), leases.ready()])
    const deps = { ...withClockAndRandom({}), channels, leases, logger: { log: () => {} } }
    gateway = new ServiceGateway(deps, { self, address })
    await gateway.start()
    if (isRelay) process.seteuid?.(NOBODY)
    const node = {
      ...deps,
      network: 'garden',
      membership: { node: self, status: () => ({ network: { name: 'garden' } }) },
      directory: { offersOf: (name: string) => view.offers.filter((one) => one.service === name) },
      workload: { drainOf: (one: string) => (view.drained.includes(one) ? 'drained' : undefined) },
      links: {
        watchMachine: (one: string, _: object, changed: never) => watches.set(one, changed),
      },
      vms: {
        definitions: { get: (vm: string) => view.vms.find(({ name }) => name === vm) },
        own: {},
        pair: isPatient ? { leaseTtlMs: MINUTE_MS } : undefined,
      },
    }
    publisher = new Publisher(node as never, gateway)
    const clock: Clock = {
      unixMs: () => deps.clock.unixMs(),
      now: () => deps.clock.now() * SPEED,
      schedule: (at, run) => deps.clock.schedule(at / SPEED, run),
    }
    const mesh = { isReachable: (one: string) => view.offers.some(({ node }) => node === one) }
    const more = { clock, mesh, fabric: {}, vms: { gateway }, ownSlots: () => [] }
    checker = new AddressChecker({ ...node, ...more } as never)
  },
  async update(next: View) {
    view = next
    publisher.want(next.plan)
    checker.want(next.plan.plan)
    if (publisher.planAt > 0) {
      process.seteuid?.(0)
      gateway.serve(next.vms, [])
    }
    return [gateway.offer, ...publisher.offers, ...checker.offers]
  },
  async useEdge(key: number, host: string) {
    const { connectToEdge } = await import('../../edge-kit.ts')
    uplink = connectToEdge(gateway, key, host)
  },
  edgeStatus: async () => uplink?.status,
  reportDown: async (node: string) => watches.get(node)?.(true),
  status: async () => ({
    ...gateway.virtualIps.splicing.stats,
    planAt: publisher.planAt,
    faults: checker.faults,
    reachesAll: view?.vms.every(({ name }) => gateway.reaches(name)),
  }),
}

export type GatewayVerbs = typeof verbs

serveProcedures(verbs)
