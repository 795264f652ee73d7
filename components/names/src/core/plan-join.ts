/** Gives a project its addresses in private networks, and finds the names that would clash. */
import { advise, type Advised } from '@mycelium/interface/errors'
import { POOL_SIZE } from '../constants.ts'
import {
  type Attachment,
  hostsOf,
  type MemberService,
  namesSeenBy,
  type PrivateNetwork,
  type Project,
  withAttachments,
} from './networks.ts'

/** A network that a project wants to join, with the services that need a fixed address. */
export interface JoinRequest {
  readonly name: string
  readonly services: readonly Omit<MemberService, 'host'>[]
  /** True if the project does without a network that does not exist. */
  readonly isOptional?: boolean
}

export interface JoinPlan {
  readonly attachments: readonly Attachment[]
  /** Why the project cannot join. Each names its remedy. */
  readonly refusals: readonly string[]
  /** The same with their remedies as fields. */
  readonly advisedRefusals?: readonly Advised[]
}

/** Services count up from 2, since the engine reserves 1 for a router. Pools count down. */
const HOSTS = Array.from({ length: 253 }, (_, index) => index + 2)
const POOLS = HOSTS.filter((host) => host % POOL_SIZE === 0 && host + POOL_SIZE < 256).reverse()

/** Plans all attachments of a project. A service that has an address keeps it. */
export function planJoin(
  networks: readonly PrivateNetwork[],
  project: Project,
  requests: readonly JoinRequest[],
): JoinPlan {
  const found = requests.flatMap((request): (Attachment | Advised)[] => {
    const { name, isOptional } = request
    const network = networks.find((one) => one.name === name)
    const missing = advise(`there is no private network ${name}`, `mycelium network create ${name}`)
    if (network === undefined) return isOptional ? [] : [missing]
    const full = advise(`the network ${name} has too few free addresses`, 'create another')
    return [allocate(network, project, request) ?? full]
  })
  const attachments = found.filter((one): one is Attachment => !('message' in one))
  const clashes = clashesOf(withAttachments(networks, project, attachments), project)
  const advisedRefusals = [...found.filter((one) => 'message' in one), ...clashes]
  return { attachments, refusals: advisedRefusals.map(({ message }) => message), advisedRefusals }
}

function allocate(
  { name, vlan, members }: PrivateNetwork,
  { project }: Project,
  request: JoinRequest,
): Attachment | undefined {
  const before = members.find((one) => one.project === project)
  const taken = new Set(members.flatMap(hostsOf))
  const pooled = (pool: number): number[] => hostsOf({ pool, services: [] })
  const pool = before?.pool ?? POOLS.find((one) => !pooled(one).some((host) => taken.has(host)))
  if (pool === undefined) return undefined
  const free = HOSTS.filter((host) => !taken.has(host) && !pooled(pool).includes(host))
  const services: MemberService[] = []
  for (const { service, aliases } of request.services) {
    const host = before?.services.find((one) => one.service === service)?.host ?? free.shift()
    if (host === undefined) return undefined
    services.push({ service, host, aliases })
  }
  return { name, vlan, pool, services }
}

/**
 * Describes each name that would lead to two projects because of this one. A gateway knows only
 * which guest asks, so a name must be unique across all networks of each member.
 */
function clashesOf(networks: readonly PrivateNetwork[], { project }: Project): Advised[] {
  const viewers = new Set(networks.flatMap(({ members }) => members.map((one) => one.project)))
  const lines = [...viewers].flatMap((viewer) =>
    [...Map.groupBy(namesSeenBy(networks, viewer), ({ name }) => name)].flatMap(([name, all]) => {
      const one = all.find((entry) => viewer === project || entry.project === project)
      const other = one && all.find((entry) => entry.project !== one.project)
      if (!one || !other) return []
      const both = [one, other].map((entry) => `${entry.project} on the network ${entry.network}`)
      return `the name ${name} would lead both to ${both.sort().join(' and to ')}`
    }),
  )
  const remedy = 'rename one of the services, or take it off that network'
  return [...new Set(lines)].map((line) => advise(line, remedy))
}

/** Returns what a project has during a deploy, when its earlier services may still run. */
export function duringDeploy(
  before: readonly Attachment[],
  after: readonly Attachment[],
): Attachment[] {
  const merged = after.map((next) => {
    const { services = [] } = before.find(({ name }) => name === next.name) ?? {}
    const leaving = services.filter(({ host }) => !next.services.some((one) => one.host === host))
    return { ...next, services: [...next.services, ...leaving] }
  })
  return [...merged, ...before.filter(({ name }) => !after.some((next) => next.name === name))]
}

/** Returns those of a project's earlier attachments whose addresses and names are still free. */
export function stillFree(
  networks: readonly PrivateNetwork[],
  project: Project,
  earlier: readonly Attachment[],
): Attachment[] {
  const kept: Attachment[] = []
  for (const one of earlier) {
    const network = networks.find(({ name, vlan }) => name === one.name && vlan === one.vlan)
    const others = network?.members.filter((member) => member.project !== project.project)
    const own = hostsOf(one)
    if (!others || others.flatMap(hostsOf).some((host) => own.includes(host))) continue
    const joined = withAttachments(networks, project, [...kept, one])
    if (clashesOf(joined, project).length === 0) kept.push(one)
  }
  return kept
}
