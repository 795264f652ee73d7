import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { clearCrashes, countCrash } from '../../../src/component/network-components/crash-count.ts'

it('refuses a load after three crashes in a row, until it is added again', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-test-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const load = (token: string): Promise<void> =>
    countCrash(folder, { token, name: 'toy', version: '1.0.0', id: '', by: '' })
  await load('first')
  await clearCrashes(folder, 'toy')
  for (let count = 0; count < 3; count++) await load('first')
  await expect(load('first')).rejects.toThrow('crashed 3 times')
  await load('second')
})
