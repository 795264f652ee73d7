/** What a deploy says about the card by which a project's guest is a device on the LAN. */
import { advise, type Advised, toDo } from '@mycelium/interface/errors'
import type { ComposeModel, ComposeResource, ProjectSource } from './project-source.ts'

/** That card in the guest. */
export const LAN_CARD = 'eth1'

/** The offer for a service with `network_mode: host`. It is left out if the guest has the card. */
export const HOST_MODE_OFFER: string =
  "network_mode: the host is the project's guest. The LAN reaches only the listed ports, and no " +
  'broadcast, multicast or IPv6 passes. To put it on the LAN, give --lan-device'

export function isOnLanCard({ driver, driver_opts: options }: ComposeResource): boolean {
  return driver === 'ipvlan' && options?.['parent'] === LAN_CARD
}

function lanNetworkOf({ networks = {} }: ComposeModel): string | undefined {
  return Object.entries(networks).find(([, network]) => isOnLanCard(network))?.[0]
}

function servicesOnHost({ services }: ComposeModel): string[] {
  return Object.keys(services).filter((name) => services[name]?.['network_mode'] === 'host')
}

/** Returns true if a service of the model would be on the LAN with that card. */
export function usesLanCard(model: ComposeModel): boolean {
  return servicesOnHost(model).length > 0 || lanNetworkOf(model) !== undefined
}

/** Returns what a plan says that the card opens. */
export function lanDeviceEffects(model: ComposeModel): string[] {
  const [open, network] = [servicesOnHost(model).join(', '), lanNetworkOf(model)]
  return [
    'the guest has a card of its own, and can reach everything on the LAN',
    ...(open ? [`every port of ${open} is open there, also over IPv6`] : []),
    ...(network ? [`every port of the services in the network ${network} is open there`] : []),
  ]
}

/** Returns why the model cannot run without the card. */
export function lanDeviceLacks(model: ComposeModel, hasCard = false): Advised[] {
  const network = lanNetworkOf(model)
  if (network === undefined || hasCard) return []
  return [advise(`the network ${network} needs a card on the LAN`, 'give --lan-device')]
}

/** Returns the warnings for a project that has the card. */
export function lanDeviceWarnings({
  model,
  shares = [],
}: Pick<ProjectSource, 'model' | 'shares'>): string[] {
  return [
    !usesLanCard(model) &&
      toDo('no service uses the card on the LAN', 'use network_mode: host, or macvlan'),
    shares.length > 0 &&
      "shares on the LAN are mounted from the card's address, so allow that on their servers",
  ].filter((line) => line !== false)
}
