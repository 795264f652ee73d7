/** The private networks of one namespace, and the addresses in them. */
import { POOL_SIZE } from '../constants.ts'

/** A service with a fixed address. */
export interface MemberService {
  readonly service: string
  /** The last byte of its address. */
  readonly host: number
  /** Its further names, from `aliases` and `container_name`. */
  readonly aliases: readonly string[]
}

export interface Project {
  readonly project: string
  /** The `belongsTo` of its VM, which tells it from a later project of the same name. */
  readonly owner: string
}

export interface Member extends Project {
  /** The last byte of the first address in its pool. */
  readonly pool: number
  readonly services: readonly MemberService[]
}

export interface PrivateNetwork {
  readonly name: string
  /** The VLAN id, which also determines the subnet. */
  readonly vlan: number
  readonly members: readonly Member[]
}

/** The addresses of one project in one network. */
export interface Attachment
  extends Pick<PrivateNetwork, 'name' | 'vlan'>, Pick<Member, 'pool' | 'services'> {}

/**
 * The VLAN ids, the best first. Neither VMs nor engines take their subnets. The second hundred
 * remains if a gateway has a route to all of 10.0.0.0/8.
 */
export const VLANS: readonly number[] = Array.from({ length: 200 }, (_, index) => index + 2)

export function addressIn(vlan: number, host: number): string {
  return `${vlan < 102 ? '10.199' : '172.16'}.${vlan}.${host}`
}

export function subnetOf(vlan: number): string {
  return `${addressIn(vlan, 0)}/24`
}

/** Returns the last bytes of all addresses of a member. */
export function hostsOf({ pool, services }: Pick<Member, 'pool' | 'services'>): number[] {
  const pooled = Array.from({ length: POOL_SIZE }, (_, index) => pool + index)
  return [...services.map(({ host }) => host), ...pooled]
}

export function attachmentsOf(networks: readonly PrivateNetwork[], project: string): Attachment[] {
  return networks.flatMap(({ name, vlan, members }) =>
    members
      .filter((member) => member.project === project)
      .map(({ pool, services }) => ({ name, vlan, pool, services })),
  )
}

/** Returns the networks in which a project has exactly these attachments. */
export function withAttachments(
  networks: readonly PrivateNetwork[],
  { project, owner }: Project,
  attachments: readonly Attachment[],
): PrivateNetwork[] {
  return networks.map((network) => {
    const own = attachments
      .filter(({ name }) => name === network.name)
      .map(({ pool, services }) => ({ project, owner, pool, services }))
    const members = [...network.members.filter((one) => one.project !== project), ...own]
    return { ...network, members: members.toSorted((one, other) => other.pool - one.pool) }
  })
}

export interface ServiceName {
  /** The name in lower case. */
  readonly name: string
  readonly address: string
  readonly project: string
  readonly network: string
}

/** Returns the names on all networks of which `viewer` is a member. */
export function namesSeenBy(networks: readonly PrivateNetwork[], viewer: string): ServiceName[] {
  return networks
    .filter(({ members }) => members.some(({ project }) => project === viewer))
    .flatMap(({ name: network, vlan, members }) =>
      members.flatMap(({ project, services }) =>
        services.flatMap(({ service, host, aliases }) =>
          [service, `${service}.${project}`, ...aliases].map((name) => {
            return { name: name.toLowerCase(), address: addressIn(vlan, host), project, network }
          }),
        ),
      ),
    )
}
