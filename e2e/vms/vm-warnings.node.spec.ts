/** Tests that the warnings about VMs, which have several sources, all reach `status`. */
import { join } from 'node:path'
import type { NodeStatus } from '@mycelium/component'
import { expect, it, onTestFinished, vi } from 'vitest'
import { eventually, Garden } from '../support/decisions-kit.ts'

it('status has the warnings about definitions beside those about hosts', async () => {
  vi.stubEnv('MYCELIUM_COMPONENTS', join(import.meta.dirname, 'programs/aged-guests.ts'))
  onTestFinished(() => void vi.unstubAllEnvs())
  await using garden = new Garden()
  const untilWarned = (...names: string[]): Promise<void> =>
    eventually(async () => {
      const { warnings = [] } = await garden.ask<NodeStatus>('ann', 'status')
      expect(warnings.map(({ name }) => name)).toEqual(expect.arrayContaining(names))
    })

  await garden.enter('ann')
  await garden.start('ann', { vms: false })
  await untilWarned('old-system', 'placement')

  await garden.enter('bob', 'ann')
  await garden.start('bob', { vms: false })
  await untilWarned('old-system', 'placement', 'replaced-files')
}, 240_000)
