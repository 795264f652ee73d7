/** Two nodes with directories and a witness, through the public API. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSystemClock } from '@mycelium/identity'
import { createMemoryPlace, createMemoryTransports } from '@mycelium/interface/testing'
import { expect, it, onTestFinished } from 'vitest'
import { MARKS_MAX, openMarks } from '../../src/witness/marks.ts'
import { MESSAGE_BYTES_MAX } from '../../src/constants.ts'
import { createPrimary, foundGroup, OPEN_POLICY } from '../../src/index.ts'
import { crypto, networkOf, signingNode } from '../signers.ts'

const PATIENCE = { timeout: 60_000 }

async function temporaryFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-pair-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  return folder
}

it('continues without the founder, and detects lost witness records after a restart', async () => {
  const root = await temporaryFolder()
  const nodes = [signingNode(1), signingNode(2)] as const
  const ids = nodes.map(({ id }) => id)
  const networks = [1, 2, 3].map(() =>
    createMemoryTransports({ clock: createSystemClock() }, ids, {
      messageBytesMax: MESSAGE_BYTES_MAX,
    }),
  )
  const files = new Map<string, Uint8Array>()
  const places = [{ id: 'nas', place: createMemoryPlace({ files }) }]
  const start = async (at: 0 | 1) => {
    const [raft, primary, leases] = networks.map(({ transports }) => transports[at])
    if (!raft || !primary || !leases) throw new Error('no transport')
    const third = { signer: nodes[at].signer, crypto, network: networkOf(1), places: () => places }
    const deps = { policy: OPEN_POLICY, transports: { raft, primary, leases }, third }
    const spore = createPrimary(deps, { folder: join(root, `${at}`) })
    onTestFinished(() => spore.stop())
    await spore.start()
    return spore
  }
  await foundGroup({}, { folder: join(root, '0'), self: nodes[0].id })
  const [founder, other] = [await start(0), await start(1)]
  // A message that is not a valid note does no harm.
  networks[1]?.transports[0]?.send(nodes[1].id, Uint8Array.of(9, 9))
  await expect
    .poll(() => other.status().message, PATIENCE)
    .toMatch('a witness, tolerates 1 failure')
  await founder.stop()
  await other.put('kv/a', 'alone')
  expect(other.status().pair?.limit).toMatchObject({ why: 'alone', node: nodes[1].id })
  await other.stop()
  for (const path of files.keys()) if (!path.endsWith('/1')) files.delete(path)
  const again = await start(1)
  await again.checkPlace?.()
  await expect.poll(() => again.status().pair?.limit?.why, PATIENCE).toBe('place-lost')
})

it('keeps the newest witness marks, and starts afresh if their file is damaged', async () => {
  const folder = await temporaryFolder()
  const levels: string[] = []
  const deps = { logger: { log: (level: string) => void levels.push(level) } }
  await writeFile(join(folder, 'third-voters'), 'damaged')
  {
    await using marks = await openMarks(deps, folder)
    for (let number = 0; number <= MARKS_MAX; number++) {
      marks.set(`third ${number}`, { number, bytes: Uint8Array.of(number) })
    }
  }
  await using marks = await openMarks(deps, folder)
  expect([marks.get('third 0'), marks.get('third 1')?.number]).toEqual([undefined, 1])
  expect(levels).toEqual(['warn'])
})
