/** The roster: the list of network members that are machines of the cluster. */
import { MACHINES_MAX, POD_RANGE } from '../constants.ts'

export type Role = 'server' | 'agent'
/** The Kubernetes distribution. `stock` means the upstream binaries. */
export type Distribution = 'k3s' | 'stock'

export interface Machine {
  readonly node: string
  /** The name of the machine's Node. */
  readonly name: string
  readonly role: Role
  /** The number of the machine's /24 in the pod range, from 1 to 254. */
  readonly index: number
}

export interface Roster {
  /** A cluster cannot change its distribution, because they store different data. */
  readonly distribution: Distribution
  readonly machines: readonly Machine[]
  readonly admissions?: readonly Admission[] | undefined
}

/** A one-time permission for a member that is not a full node to become an agent. */
export interface Admission {
  readonly node: string
  /** The expiry, in Unix milliseconds. */
  readonly until: number
}

/** The lifetime of an admission, long enough to get to the machine and install its programs. */
export const ADMISSION_MS = 86_400_000
const NO_SERVER = 'the cluster has no server: mycelium kubernetes enable on a full node first'

export interface Applicant extends Omit<Machine, 'index'> {
  readonly distribution: Distribution
}

/** Returns the address prefix of a machine and its pods, such as `10.42.7.`. */
export function prefixOf({ index }: Pick<Machine, 'index'>): string {
  return POD_RANGE.replace(/0\.0\/16$/, `${index}.`)
}

/** Returns a machine's own address in the pod network, which all others reach through the links. */
export function addressOf(machine: Pick<Machine, 'index'>): string {
  return `${prefixOf(machine)}1`
}

/**
 * Returns the roster with the machine added, or a refusal. A listed machine keeps its addresses.
 */
export function withMachine(roster: Roster | undefined, applicant: Applicant): Roster | string {
  const { distribution, node, name, role } = applicant
  if (roster && roster.distribution !== distribution) {
    return roster.distribution === 'k3s'
      ? 'this cluster runs on K3s: leave --binaries out'
      : 'this cluster runs on upstream binaries: name their directory with --binaries'
  }
  const { machines = [] } = roster ?? {}
  const others = machines.filter((one) => one.node !== node)
  if (role === 'agent' && !others.some((one) => one.role === 'server')) return NO_SERVER
  if (others.some((one) => one.name === name)) {
    return `another machine has the name ${name}: choose one with --name`
  }
  const taken = new Set(others.map(({ index }) => index))
  let index = machines.find((one) => one.node === node)?.index ?? 1
  while (taken.has(index)) index++
  if (index > MACHINES_MAX) return `the cluster has ${MACHINES_MAX} machines, and takes no more`
  const admissions = roster?.admissions?.filter((one) => one.node !== node)
  return { ...roster, distribution, admissions, machines: [...others, { node, name, role, index }] }
}

/**
 * Like {@link withMachine}, for a member that asks to join as an agent. It may repeat the request.
 */
export function withAdmitted(
  roster: Roster | undefined,
  applicant: Omit<Applicant, 'role'>,
  now: number,
): Roster | string {
  const { node, name } = applicant
  const listed = roster?.machines.find((one) => one.node === node)
  if (listed === undefined && !admissionsAt(roster, now).some((one) => one.node === node)) {
    return `a full node must admit this machine first: mycelium kubernetes admit ${node}`
  }
  // Refuse a rename, since the member would get the keys of each name that it takes.
  if (listed && listed.name !== name) return `this machine has joined as ${listed.name}: use --name`
  return withMachine(roster, { ...applicant, role: 'agent' })
}

/**
 * Returns the roster with an admission added, or a refusal. A listed machine gets none, since it
 * could use it to rejoin after leaving.
 */
export function withAdmission(
  roster: Roster | undefined,
  node: string,
  now: number,
): Roster | string {
  if (!roster?.machines.some(({ role }) => role === 'server')) return NO_SERVER
  if (roster.machines.some((one) => one.node === node)) return roster
  const others = admissionsAt(roster, now).filter((one) => one.node !== node)
  if (others.length >= MACHINES_MAX) return `${MACHINES_MAX} members are admitted already`
  return { ...roster, admissions: [...others, { node, until: now + ADMISSION_MS }] }
}

export function admissionsAt(roster: Roster | undefined, now: number): Admission[] {
  return roster?.admissions?.filter(({ until }) => until > now) ?? []
}

export function withoutMachine(roster: Roster, node: string): Roster {
  return { ...roster, machines: roster.machines.filter((one) => one.node !== node) }
}

/** Returns why a machine cannot leave the cluster now, or undefined if it can. */
export function refusalToLeave(
  { machines }: Roster,
  node: string,
  isErasing: boolean,
): string | undefined {
  const others = machines.filter((one) => one.node !== node)
  const names = others.map(({ name }) => name).join(', ')
  if (others.length === 0) return undefined
  if (isErasing) return `only the last machine erases the cluster: disable ${names} first`
  if (others.some(({ role }) => role === 'server')) return undefined
  return `this is the last server: disable ${names} first`
}
