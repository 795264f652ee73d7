/** Checks that no built-in component serves other nodes without a declaration. */
import { readSources } from '@mycelium/test-support/package-paths'
import { PeerChannel, PeerMessage, PeerRequest } from '@mycelium/component/peers'
import { expect, it } from 'vitest'
import { PEER_DECLARATIONS } from './peer-declarations.ts'

/** These implement transports, channels and the declarations, or use the protocols of libp2p. */
const MACHINERY = /^(component|fabric|identity|interface|simulator)\/|^rhizomorph\/src\/[^/]+$/
/** These serve the members of a program's own store, and run in no node. */
const OUTSIDE_NODES =
  /^(spores\/src\/standalone\/|ram\/src\/replicated\/|storage\/src\/open-storage\/)/
const SOURCES = [...readSources()]
  .filter(([file]) => !MACHINERY.test(file) && !OUTSIDE_NODES.test(file))
  .map(([file, code]) => ({ file, code: withoutComments(code) }))

/** The files that accept channels by themselves, each with the declaration that covers it. */
const ACCEPTORS: Readonly<Record<string, string | undefined>> = {
  'cni/src/tunnel.ts': 'pods/1',
  'endophyte/src/standby/standby-checks.ts': 'vm/',
  'endophyte/src/standby/standby.ts': 'vm/',
  'endpoints/src/instance-server.ts': 'endpoint/',
  'gateway/src/gateway.ts': 'vm/',
  'storage/src/embedded/channel-path.ts': 'storage/',
  'storage/src/component/engines/guarded-channels.ts': 'storage/',
  'tasks/src/component/task-manager.ts': 'tasks/',
  'vms/src/host-process/lease-release.ts': 'vm/',
  'vms/src/host-process/copy-turns.ts': 'vm/',
  // Its channels come from another network, and not from a member.
  'bridge/src/listener.ts': undefined,
}

const all = PEER_DECLARATIONS.map(({ declaration }) => declaration)
const isOfService = (one: object): boolean =>
  [PeerChannel, PeerMessage, PeerRequest].some((kind) => one instanceof kind)
const ofLibraries = all.filter((one) => !isOfService(one))

function withoutComments(text: string): string {
  return text.replaceAll(/^\s*(\/\/|\/\*|\*).*$/gm, '')
}

function matchesOf(pattern: RegExp): { file: string; text: string }[] {
  return SOURCES.flatMap(({ file, code }) =>
    [...code.matchAll(pattern)].map(([, text = '']) => ({ file, text })),
  )
}

it('declares each name once', () => {
  const names = all.map(({ carrier, spec }) => `${carrier} ${spec.name}`)
  expect(names).toEqual([...new Set(names)])
})

it('lists every request, message and channel in the loadPeers of a component', () => {
  const listed = all.filter(isOfService).map(({ spec }) => spec.name)
  const written = matchesOf(/new Peer(?:Request|Message|Channel)\b[^(]*\(\{\s*name: (.+),/g)
  // The exchange of archives is written once, for releases and for components.
  expect(listed, JSON.stringify(written)).toHaveLength(written.length + 1)
})

it('opens a transport by hand only for the declared protocol of a library', () => {
  const opened = matchesOf(/\btransport\((?!\s*name\b)\s*([^,)]*)/g).map(({ text }) =>
    /^[A-Z_]+$/.test(text) ? matchesOf(new RegExp(`const ${text} = (.+)`, 'g'))[0]?.text : text,
  )
  const declared = ofLibraries.filter(({ carrier }) => carrier === 'transport')
  expect(new Set(opened)).toEqual(new Set(declared.map(({ spec }) => `'${spec.name}'`)))
})

it('handles no request or message by hand in a component or the node', () => {
  const handlers = matchesOf(/\.handle\(|ransport\.addEventListener\(\s*'message'/g)
  const files = handlers
    .map(({ file }) => file)
    .filter((file) => /^(?:node|management|membership)\/|\/(?:component|host-process)\//.test(file))
  // Its message has no content, and only makes the node repeat a declared request.
  expect(files).toEqual(['consensus/src/component/peer-rpc.ts'])
})

it('accepts channels by hand only for the declared protocol of a library', () => {
  const files = matchesOf(/[cC]hannels\.accept\(/g).map(({ file }) => file)
  expect(new Set(files)).toEqual(new Set(Object.keys(ACCEPTORS)))
  const declared = all.filter(({ carrier }) => carrier === 'channel').map(({ spec }) => spec.name)
  expect(declared).toEqual(expect.arrayContaining(Object.values(ACCEPTORS).filter(Boolean)))
})

it('promises no check of the caller that the protocol of a library would not get', () => {
  const strict = ofLibraries.filter(({ spec }) => spec.callers !== 'members' || spec.exceptions)
  expect(strict).toEqual([])
})
