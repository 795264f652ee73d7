/** The DNS names that lead to VMs at the shared address. */
import { SPLICED_PORTS } from '@mycelium/interface'
import {
  type LanPlan,
  NAME_ROUTER,
  type Publication,
  type PublishRequest,
  type Refusal,
  type Route,
  without,
} from './plan.ts'
import { eachPort, isLocal } from './ports.ts'

export const HTTPS_PORT = 443
export const HTTP_PORT = 80
/** The most characters in the names of all VMs. */
export const NAMES_CHARS_MAX = 65_536
const NAME_CHARS_MAX = 253
const LABEL = /^(?!-)[a-z\d_-]{1,63}(?<!-)$/

/** The request by which the name router takes port 443 of the shared address. */
export const ROUTER_REQUEST: PublishRequest = {
  vm: NAME_ROUTER,
  id: '',
  isShared: true,
  ports: [{ protocol: 'tcp', own: HTTPS_PORT, guest: HTTPS_PORT, count: 1 }],
}

/** Returns the names in lower case, without a final dot and without repetitions. */
export function parseNames(texts: readonly string[]): readonly string[] | Refusal {
  const names = texts.map((text) => text.toLowerCase().replace(/\.$/, ''))
  const wrong = names.find(
    (name) => name.length > NAME_CHARS_MAX || !name.split('.').every((one) => LABEL.test(one)),
  )
  if (wrong === undefined) return [...new Set(names)]
  return { problem: `${JSON.stringify(wrong)} is not a DNS name like photos.example.org` }
}

export function routerOf({ publications }: LanPlan): Publication | undefined {
  return publications.find(({ vm }) => vm === NAME_ROUTER)
}

export function routesOf({ routing }: LanPlan): readonly Route[] {
  return routing?.routes ?? []
}

/** Returns the VMs that use the shared address, by ports or by names. */
export function sharersOf(plan: LanPlan): readonly string[] {
  const all = [...plan.publications.filter(({ isShared }) => isShared), ...routesOf(plan)]
  return [...new Set(all.map(({ vm }) => vm))].filter((vm) => vm !== NAME_ROUTER)
}

/** Returns the VM that publishes port 80 of the shared address, which is then not routed. */
export function httpOwnerOf({ publications, usesOwnAddresses }: LanPlan): string | undefined {
  return publications.find(
    ({ isShared, ports }) =>
      (isShared || usesOwnAddresses) &&
      eachPort(ports).some(
        (one) => one.protocol === 'tcp' && one.own === HTTP_PORT && !isLocal(one),
      ),
  )?.vm
}

/** A change of the routing. What it leaves out stays as it is. */
export interface RoutingChange {
  /** Replaces the names of one VM. */
  readonly route?: Route
  readonly isReserved?: boolean
}

/**
 * Returns the plan with its routing changed. The caller publishes {@link ROUTER_REQUEST}.
 * @param key - the hash key to use if the plan has none yet
 */
export function withRouting(plan: LanPlan, change: RoutingChange, key: string): LanPlan | Refusal {
  const { route, isReserved = plan.routing?.isReserved ?? false } = change
  const others = routesOf(plan).filter(({ vm }) => vm !== route?.vm)
  for (const { vm, names } of others) {
    const taken = names.find((name) => route?.names.includes(name))
    if (taken) return { problem: `${vm} has the name ${taken}: take another`, isTaken: true }
  }
  const routes = route?.names.length ? [...others, route] : others
  if (routes.flatMap(({ names }) => names).join('').length > NAMES_CHARS_MAX)
    return { problem: `the names of all VMs can have at most ${NAMES_CHARS_MAX} characters` }
  return withoutIdleRouter({ ...plan, routing: { key, ...plan.routing, isReserved, routes } })
}

/** Returns the publications and routes that belong to VMs. */
export function entriesOf(plan: LanPlan): readonly (Publication | Route)[] {
  return [...without(plan, NAME_ROUTER).publications, ...routesOf(plan)]
}

/** Returns the plan without the publications and routes of deleted VMs. */
export function withoutDeleted(
  plan: LanPlan,
  isDeleted: (entry: Publication | Route) => boolean,
): LanPlan {
  const { routing } = plan
  return withoutIdleRouter({
    ...plan,
    publications: plan.publications.filter((one) => !isDeleted(one)),
    ...(routing && {
      routing: { ...routing, routes: routing.routes.filter((one) => !isDeleted(one)) },
    }),
  })
}

function withoutIdleRouter(plan: LanPlan): LanPlan {
  const { routing, ...rest } = plan
  return routing?.isReserved || routing?.routes.length ? plan : without(rest, NAME_ROUTER)
}

/** Refuses a plan in which a VM with names also publishes one of its spliced ports. */
export function splicedPortClashIn(plan: LanPlan): Refusal | undefined {
  const spliced: readonly number[] = Object.values(SPLICED_PORTS)
  for (const { vm, ports } of plan.publications) {
    if (!routesOf(plan).some((route) => route.vm === vm)) continue
    const port = eachPort(ports).find(
      (one) => one.protocol === 'tcp' && spliced.includes(one.guest),
    )
    if (port) return { problem: `port ${port.guest} of ${vm} serves its names: publish another` }
  }
  return undefined
}
