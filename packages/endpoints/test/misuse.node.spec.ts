/** Calls an endpoint and an instance server with wrong types, twice, aborted, and after a stop. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { ABORTABLE, checkMisuse } from '@mycelium/test-support/misuse'
import { afterEach, beforeEach, test } from 'vitest'
import { createEndpoint, serveInstances } from '../src/index.ts'

const node = 'ann' as NodeId

let root: string
beforeEach(async () => void (root = await mkdtemp(join(tmpdir(), 'misuse-'))))
afterEach(() => rm(root, { recursive: true }))

test('an endpoint', async () => {
  await using channels = createUnixChannels({}, { local: node, folder: root })
  const listen = { host: '127.0.0.1', port: 0 }
  const target = createEndpoint({ channels }, { service: 'web', protocol: 'http', listen })
  await checkMisuse({ target, calls: { start: [ABORTABLE] }, isPartial: true })
})

test('an instance server', async () => {
  await using channels = createUnixChannels({}, { local: node, folder: root })
  const target = serveInstances({ channels }, { services: { web: { path: join(root, 'web') } } })
  await checkMisuse({ target, calls: { start: [ABORTABLE] }, isPartial: true })
})
