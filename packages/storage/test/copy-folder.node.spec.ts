import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSystemRandom } from '@mycelium/interface/system'
import { openFileVolume } from '@mycelium/volume'
import { expect, it, onTestFinished } from 'vitest'
import { CopyFolder } from '../src/copy-folder.ts'

it('keeps its marks when one of their files is wiped, and then the other', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'copy-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const copy = new CopyFolder({ random: createSystemRandom(), openBlocks: openFileVolume }, folder)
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
