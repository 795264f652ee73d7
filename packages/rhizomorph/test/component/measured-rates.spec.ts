import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { MeasuredRates } from '../../src/component/measured-rates.ts'

async function textsIn(folder: string): Promise<string[]> {
  const rates = new MeasuredRates(folder)
  await rates.load()
  return rates.texts
}

it('keeps the last rate to each node over a restart, and ignores a damaged file', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'mycelium-rates-'))
  expect(await textsIn(folder.path)).toEqual([])
  const rates = new MeasuredRates(folder.path)
  await Promise.all([rates.set('ann', 1), rates.set('bob', 2.4), rates.set('ann', 3)])
  expect(await textsIn(folder.path)).toEqual(['bob 2', 'ann 3'])
  writeFileSync(join(folder.path, 'rates.json'), '[[')
  expect(await textsIn(folder.path)).toEqual([])
})
