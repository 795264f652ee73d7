import { mkdtempSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSystemRandom } from '@mycelium/interface/system'
import { openFileVolume } from '@mycelium/volume'
import { expect, it, onTestFinished } from 'vitest'
import { ReplicaFolder } from '../../src/replica/replica-folder.ts'

it('keeps its dirty-region marks when their two files are wiped one after the other', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'copy-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const copy = new ReplicaFolder(
    { random: createSystemRandom(), openBlocks: openFileVolume },
    folder,
  )
  const open = () => copy.perform({ type: 'open', sizeBytes: 2 ** 26 })
  await open()
  await copy.perform({ type: 'mark', regions: [1, 9] })
  for (const path of [join(folder, 'marks'), join(folder, 'marks.2')]) {
    await copy.perform({ type: 'close' })
    writeFileSync(path, new Uint8Array(statSync(path).size))
    expect(await open()).toMatchObject({ marks: [1, 9] })
  }
  await copy.perform({ type: 'close' })
})

it('reopens its files when another replica directory has replaced them', async () => {
  const root = mkdtempSync(join(tmpdir(), 'copy-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const deps = { random: createSystemRandom(), openBlocks: openFileVolume }
  const range = { offset: 0, length: 4096 }
  const bytes = new Uint8Array(range.length).fill(7)
  const late = new ReplicaFolder(deps, join(root, 'late'))
  const files = new ReplicaFolder(deps, join(root, 'copy'))
  for (const one of [late, files]) await one.perform({ type: 'open', sizeBytes: range.length })
  await late.perform({ type: 'write', ...range, bytes })
  await late.perform({ type: 'close' })
  renameSync(join(root, 'copy'), join(root, 'hidden'))
  renameSync(join(root, 'late'), join(root, 'copy'))
  await files.perform({ type: 'open', sizeBytes: range.length })
  const found = await files.perform({ type: 'read', ...range })
  await files.perform({ type: 'close' })
  expect(found).toEqual({ type: 'data', bytes })
})

it('sets abandoned files aside, but not for an owner that it has fenced', async () => {
  const root = mkdtempSync(join(tmpdir(), 'copy-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const deps = { random: createSystemRandom(), openBlocks: openFileVolume }
  const files = new ReplicaFolder(deps, join(root, 'copy'))
  const [sizeBytes, disk] = [4096, 'a'.repeat(32)]
  await files.perform({ type: 'open', sizeBytes })
  await files.perform({ type: 'save', header: { disk, promised: 2n, failedBoot: '' } })
  const namesAfter = async (epoch: bigint): Promise<string[]> => {
    const hello = { type: 'hello', epoch, sizeBytes, disk: `old-${disk}`, isNew: false } as const
    await files.perform({ type: 'open', sizeBytes, hello })
    await files.perform({ type: 'close' })
    return readdirSync(root).sort()
  }
  expect(await namesAfter(1n)).toEqual(['copy'])
  expect(await namesAfter(3n)).toEqual(['copy', `copy.${disk}.set-aside`])
  expect(await namesAfter(4n)).toHaveLength(2)
})
