import type { Defaulted } from '@mycelium/interface'
import {
  checkFields,
  checkReleasedOptions,
  checkType,
  type Shape,
} from '@mycelium/interface/arguments'
import { CHANNEL_INIT, checkProvider, CREDENTIALS } from './arguments.ts'
import type { NodeChannelsDeps, NodeChannelsInit } from './node-types.ts'

const DEPS: Partial<Shape<NodeChannelsDeps>> = {
  transport: ['request'],
  trust: ['mayLink', 'nodeOf'],
  logger: 'object?',
  spareAmong: 'function?',
  failures: 'object?',
}
const INIT: Shape<NodeChannelsInit> = {
  credentials: 'object',
  listen: 'object',
  fallbackPorts: 'array?',
  isListening: 'function?',
  reachable: 'function',
  linksMax: 'number?',
  linksMin: 'number?',
  localAddresses: 'function?',
  relays: 'function?',
  rendezvous: 'function?',
  isRelay: 'boolean?',
  engine: 'string?',
  webSockets: 'object?',
  ...CHANNEL_INIT,
}

/** @throws {TypeError} if the credentials or the addresses to listen on have a wrong type */
export function checkEndpoint(init: Pick<NodeChannelsInit, 'credentials' | 'listen'>): void {
  checkFields('credentials', init.credentials, CREDENTIALS)
  checkReleasedOptions('listen', init.listen, { hosts: 'array', port: 'number' })
  for (const host of init.listen.hosts) checkType('each of hosts', host, 'string')
}

/** @throws {TypeError} if an argument of `createNodeChannels` has a wrong type */
export function checkNodeChannels(deps: Defaulted<NodeChannelsDeps>, init: NodeChannelsInit): void {
  checkProvider('createNodeChannels', [deps, DEPS], [init, INIT])
  checkEndpoint(init)
  if (init.webSockets !== undefined) {
    checkType('webSockets', init.webSockets, 'object')
    checkReleasedOptions('webSockets', init.webSockets, { port: 'number', addresses: 'array?' })
  }
}
