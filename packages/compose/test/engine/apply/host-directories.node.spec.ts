/** Tests host directories against the guest's engine, run natively. */
import { expect, it, onTestFinished } from 'vitest'
import { createProjectEngine, type HostDirectory, type ProjectSource } from '../../../src/index.ts'
import { nativeEngineLack, startNativeEngine } from '../../../src/testing.ts'
import { busyboxArchive, execute, filesOf, open, sourceOf } from '../engine-kit.ts'

const lack = nativeEngineLack()

it.skipIf(lack)(
  `a host directory is imported once, and never replaced${lack}`,
  { timeout: 300_000 },
  async () => {
    const native = await startNativeEngine()
    onTestFinished(() => native.stop())
    const engine = createProjectEngine({ connect: native.connect })
    onTestFinished(() => engine.close())
    const archives = [await busyboxArchive()]
    const project: typeof sourceOf = (services, rest) => sourceOf(services, { archives, ...rest })
    const apply = (source: ProjectSource) => engine.apply(source, { open })
    const sh = async (service: string, script: string): Promise<string> =>
      (await execute(engine, { service, command: ['sh', '-c', script] })).stdout
    const guestPath = '/srv/host/root/old/data'
    const empty: HostDirectory = {
      ...{ path: '/old/data', guestPath, spot: { file: 'compose.yaml' }, kind: 'folder' },
      ...{ mode: 0o750, uid: 7, gid: 8, hasFiles: false },
    }
    const other = { ...empty, path: '/old/data/b', guestPath: `${guestPath}/b` }
    const imported = filesOf({ 'data/rows': 'old' }).slice(1)
    const web = { volumes: [{ type: 'bind', source: guestPath, target: '/data' }] }
    const mounting = (...hostDirectories: HostDirectory[]) => project({ web }, { hostDirectories })
    await expect(apply(mounting({ ...empty, hasFiles: true }))).rejects.toThrow('--import')
    expect((await apply(mounting(empty))).changes).toContain('host path /old/data: starts empty')
    expect(await sh('web', 'stat -c "%a %u %g" /data; echo new > /data/rows')).toBe('750 7 8\n')

    const importing = mounting({ ...empty, hasFiles: true, imported }, other)
    await expect(engine.preview(importing)).rejects.toThrow('already has data in the guest')
    await expect(apply(importing)).rejects.toThrow('already has data in the guest')
    expect(await sh('web', 'cat /data/rows; rm /data/rows')).toBe('new\n')
    // The last step of an import fails on an immutable directory, which leaves what a kill would.
    await native.run('/usr/bin/chattr', '+i', guestPath)
    await expect(apply(importing)).rejects.toThrow('cannot store')
    await native.run('/usr/bin/chattr', '-i', guestPath)
    await native.run('cp', '/etc/resolv.conf', `${guestPath}/rows`)
    await expect(apply(importing)).rejects.toThrow('already has data in the guest')
    await native.run('rm', `${guestPath}/rows`)
    expect((await apply(importing)).changes).toContain('host path /old/data: imported')
    expect(await sh('web', 'ls /data; cat /data/rows; echo newer > /data/rows')).toBe(
      'b\nrows\nold',
    )
    expect(await apply(importing)).toMatchObject({ changes: [], conflicts: [expect.any(String)] })
    expect(await sh('web', 'cat /data/rows')).toBe('newer\n')
    expect((await apply(project({ web: {} }))).changes[0]).toContain('no longer mounted')
  },
)
