import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createMembership } from '@mycelium/identity'
import { createMemoryStore } from '@mycelium/identity/testing'
import { createSystemClock } from '@mycelium/interface/system'
import { createMemoryKeyValueStates, createMemoryTransports } from '@mycelium/interface/testing'
import { expect, it, onTestFinished } from 'vitest'
import { CachedNames } from '../../../src/component/names/cached-names.ts'
import { NameReconciler } from '../../../src/component/names/reconciler.ts'
import { NameStore } from '../../../src/component/names/store.ts'
import { signingNode } from '../../signers.ts'

const PATIENCE_MS = 60_000

it('an authority frees the name of a node that leaves', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-names-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  await using membership = await createMembership({ store: createMemoryStore() })
  const network = await membership.createNetwork({ name: 'garden' })
  const clock = createSystemClock()
  const group = createMemoryKeyValueStates({ clock })
  onTestFinished(() => group.stop())
  const { id: leaver, signer } = signingNode(1)
  // A node that leaves loses only its certificate, so it never counts as revoked.
  const deps = { clock, logger: { log() {} }, isRevoked: () => false }
  const store = new NameStore({ ...deps, signer, network, state: group.states[0]! })
  await store.claim(leaver, 'pi', {})
  const { transports } = createMemoryTransports({ clock }, [membership.node])
  await using reconciler = new NameReconciler({
    ...{ ...deps, membership, store, configuredName: 'nuc', isReachable: () => true },
    cache: new CachedNames({ folder, network }),
    ...{ transport: () => transports[0]!, audit: { append: () => {} } },
  })
  reconciler.start()
  await reconciler.until(({ size }) => size === 2, PATIENCE_MS)
  await membership.revoke({ node: leaver }, 'left')
  await reconciler.until(({ size }) => size === 1, PATIENCE_MS)
  expect([...reconciler.names.values()]).toEqual(['nuc'])
  await expect.poll(() => reconciler.shownNames.get(leaver)).toBe('the former pi')
})
