import { mkdirSync } from 'node:fs'
import { expect, it, vi } from 'vitest'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { Machine, PATIENCE, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX })

it('a machine of a pair learns of its revocation, and advises no restore', async () => {
  await using place = new Place()
  const [ann, bob] = [new Machine(place, 'ann'), new Machine(place, 'bob')]
  const statusOfBob = async (): Promise<string> => (await mycelium('status', ...bob.at)).stdout
  await ann.found()
  await bob.join(ann)
  mkdirSync(place.path('nas'))
  await must('witness', 'add', place.path('nas'), ...ann.at)
  await expect.poll(statusOfBob, PATIENCE).toContain('a witness, tolerates 1 failure')

  await must('revoke', 'bob', ...ann.at)
  const expectRevoked = async (): Promise<void> => {
    await expect.poll(statusOfBob, PATIENCE).toContain('the membership of garden was revoked')
    const status = await statusOfBob()
    expect(status).toMatch(/^state +this node has been removed from the network\. To do: /m)
    expect(status).not.toContain('restore')
  }
  await expectRevoked()
  await bob.stop()
  // Nobody is left to tell it again.
  await ann.stop()
  await place.start('bob', { vms: false })
  await expectRevoked()
})
