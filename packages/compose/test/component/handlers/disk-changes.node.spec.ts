/** Tests the deploys that change the disk of an existing project. */
import { describe, expect, it } from 'vitest'
import { deployed, SHOP, useSharedState } from '../projects-kit.ts'

useSharedState()

describe('--disk', () => {
  it('grows the disk of a guest whose engine fails', async () => {
    const kit = await deployed(SHOP, { diskMebibytes: 512 })
    kit.engine.failure = 'no space left on device'
    kit.before['vm.change'] = () => (kit.engine.failure = undefined)
    await expect(kit.plan()).rejects.toThrow('no space left on device')
    const line = 'disk: grows from 512 to 1024 MiB, which restarts all services'
    expect(await kit.plan(SHOP, { diskMebibytes: 1_024 })).toMatchObject({
      lacks: [],
      changes: [line, 'unknown until its engine responds'],
    })
    expect((await kit.deploy(SHOP, { diskMebibytes: 1_024 })).changes).toEqual([line])
    expect(kit.vm?.diskMebibytes).toBe(1_024)
  })

  it('ignores a smaller size with a warning, and plans the real one', async () => {
    const kit = await deployed(SHOP, { diskMebibytes: 1_024 })
    expect(await kit.plan(SHOP, { diskMebibytes: 512 })).toMatchObject({
      settings: { diskMebibytes: 1_024 },
      warnings: ['--disk 512 is ignored: the disk has 1024 MiB, and can only grow'],
      lacks: [],
      changes: [],
    })
    await kit.deploy(SHOP, { diskMebibytes: 512 })
    expect(kit.changes).toEqual([])
  })
})
