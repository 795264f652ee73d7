import { readFileSync } from 'node:fs'
import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import { pathsOf } from '@mycelium/component/cli'
import { createFabric, lazyTls } from '@mycelium/fabric'
import { createSigner, decodeCanonical, encodeCanonical, nodeIdOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { expect, it, vi } from 'vitest'
import { fabricOfComponents } from '../../packages/node/src/daemon/mesh-access.ts'
import { openNodeParts } from '../../components/membership/src/node-parts.ts'
import { configOf } from '../../packages/node/src/config/read-config.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'

const PATIENCE = { timeout: 60_000, interval: 50 }

it('a daemon trades addresses with an older release, and counts bad records', async () => {
  await using place = new Place()
  const at = (name: string): string[] => ['--data-dir', place.path(name)]
  await must('init', '--name', 'garden', ...at('new'))
  const daemon = await place.start('new')
  const token = await must('token', 'create', '--type', 'light', ...at('new'))
  await must('join', '--token-file', place.put('token', token), ...at('old'))

  // The older node is a bare fabric that speaks the protocol of release 0.1.0.
  const paths = pathsOf({ dataDir: place.path('old') })
  const effective = await configOf(paths, [])
  await using parts = await openNodeParts(
    { logger: { log: () => {} } },
    { paths, config: effective.config },
  )
  const { membership } = parts
  await using old = createFabric(
    {},
    {
      privateKey: privateKeyFromRaw(membership.nodePrivateKey()),
      connectionEncrypters: [membership.secure(lazyTls())],
      services: { membership: membership.service },
      listen: [],
    },
  )
  const [peers, gossip] = [old.transport('peers'), old.transport('gossip')]
  const told: unknown[] = []
  peers.addEventListener('message', ({ detail }) => {
    told.push(...(decodeCanonical(detail.message, { bytesMax: 65_536 }) as unknown[]))
  })
  await old.start()
  const self = daemon.status.node as NodeId
  old.limitLinks?.({ keep: [], isAlive: () => true })
  old.learn(self, daemon.status.listening)
  expect(fabricOfComponents(old).peers, 'components see a peer without a link').toMatchObject([
    { peer: self },
  ])

  const third = nodeIdOf(createSigner(new Uint8Array(32)).publicKey)
  // It has no address, so that the daemon dials nothing.
  peers.send(self, encodeCanonical([{ node: third, version: 1, addresses: [] }]))
  gossip.send(self, Uint8Array.of(0xff))
  await vi.waitFor(async () => {
    expect(told).toContainEqual(
      expect.objectContaining({ node: self, addresses: daemon.status.listening }),
    )
    expect(daemon.status.members).toContainEqual(
      expect.objectContaining({ node: third, state: 'away' }),
    )
    expect(readFileSync(place.path('new/peers.cbor'), 'latin1')).toContain(third)
    const { stdout } = await mycelium('status', ...at('new'))
    expect(stdout).toMatch(/^gossip +dropped records from \S+: 1 tampered$/m)
  }, PATIENCE)
}, 180_000)
