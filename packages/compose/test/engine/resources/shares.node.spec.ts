/**
 * Tests mounting and waiting against the guest's engine, run natively. This machine's kernel need
 * not have NFS, so the share is a tmpfs, and its server is a port that accepts connections.
 */
import { Readable } from 'node:stream'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import type { ProjectSource } from '../../../src/core/model/project-source.ts'
import { conditionsOf } from '../../../src/core/status/project-health.ts'
import { mountPointOf, SHARES_FOLDER } from '../../../src/core/model/share-mount.ts'
import { createProjectEngine, type ProjectEngine } from '../../../src/index.ts'
import { type NativeEngine, nativeEngineLack, startNativeEngine } from '../../../src/testing.ts'
import { useSharedState } from '../../component/projects-kit.ts'
import { startCommands } from '../command-kit.ts'
import { busyboxArchive, execute, open, sourceOf } from '../engine-kit.ts'

const lack = nativeEngineLack()
const [key, port] = ['media.r', 2_049]
const entry = `nas ${mountPointOf(key)} tmpfs size=1m`
const mount = { key, address: '127.0.0.1', port, entry, paths: [''] }
const PATIENCE = { timeout: 120_000, interval: 250 }
let native: NativeEngine
let engine: ProjectEngine
let source: ProjectSource

const startServer = (): Promise<string> =>
  native.run('sh', '-c', `httpd -p ${port} -h /tmp > /dev/null 2>&1`)
const conditions = async (): Promise<object> => conditionsOf(await engine.services())

describe.skipIf(lack)(`a project with a share${lack}`, { timeout: 400_000 }, () => {
  useSharedState()
  beforeAll(async () => {
    native = await startNativeEngine()
    engine = createProjectEngine(native)
    const volumes = [{ type: 'bind', source: `${SHARES_FOLDER}/${key}`, target: '/media' }]
    // The engine would create a missing path for `heir`.
    const depends_on = { film: { condition: 'service_started' } }
    const heir = { volumes_from: ['film'], depends_on, restart: 'always' }
    const services = { film: { volumes, restart: 'always' }, heir, other: {} }
    source = sourceOf(services, { archives: [await busyboxArchive()], mounts: [mount] })
  }, 600_000)
  afterAll(async () => {
    engine.close()
    await native.stop()
  })

  it('is deployed only once the share and its paths are there', async () => {
    await expect(engine.apply(source, { open })).rejects.toThrow(
      'the share media cannot be mounted: 127.0.0.1 does not answer on port 2049',
    )
    await startServer()
    const mounts = [{ ...mount, paths: ['/films'] }]
    await expect(engine.apply({ ...source, mounts }, { open })).rejects.toThrow('has no films')
    expect(await engine.services()).toEqual([])
    await engine.apply(source, { open })
    const { stdout } = await execute(engine, { service: 'film', command: ['cat', '/proc/mounts'] })
    expect(stdout).toContain('nas /media tmpfs')
  })

  it('removes a directory on the share, but never empties it', async () => {
    await execute(engine, { service: 'film', command: ['mkdir', '/media/old', '/media/new'] })
    const remove = (owner: string, path: string): Promise<void> =>
      engine.removeFiles({ kind: 'service', owner, path, isRecursive: true })
    await expect(remove('film', '/media')).rejects.toThrow('is the mount of a share')
    await expect(remove('heir', '/media/.')).rejects.toThrow('is the mount of a share')
    await remove('film', '/media/old')
    expect(await native.run('ls', mountPointOf(key))).toBe('new\n')
  })

  it('asks before `data rm` removes a directory there, and warns a script', async () => {
    const { mycelium, notes } = await startCommands(native)
    const remove = async (isTTY: boolean, answer: string, ...flags: string[]): Promise<string> => {
      await native.run('mkdir', '-p', `${mountPointOf(key)}/old`)
      const input = Object.assign(Readable.from([answer]), { isTTY })
      const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(input as never)
      const running = mycelium('data', 'rm', '-r', 'shop/film:/media/old', ...flags)
      return (await running.finally(() => stdin.mockRestore())).join()
    }
    expect(await remove(true, '\n')).toBe('Nothing was done.')
    expect(await native.run('ls', mountPointOf(key))).toBe('new\nold\n')
    for (const [isTTY, answer, ...flags] of [
      [true, 'y\n'],
      [true, '', '-y'],
      [false, ''],
    ] as const) {
      expect(await remove(isTTY, answer, ...flags)).toBe('Removed shop/film:/media/old')
      expect(await native.run('ls', mountPointOf(key))).toBe('new\n')
    }
    expect(notes.filter((line) => line.includes('deletes its files from the NAS'))).toHaveLength(3)
  })

  it('starts its other services after a boot without the share, and this one later', async () => {
    const booted = native.reboot()
    await vi.waitFor(async () => {
      expect(await conditions()).toEqual({ film: 'waiting', heir: 'waiting', other: 'running' })
    }, PATIENCE)
    await engine.start(['film'])
    expect((await engine.services())[0]?.waitsFor).toEqual({
      share: 'media',
      problem: '127.0.0.1 does not answer on port 2049',
    })
    expect((await engine.usage()).silentShares).toEqual({
      media: '127.0.0.1 does not answer on port 2049',
    })
    await startServer()
    await booted
    expect((await engine.usage()).silentShares).toEqual({})
    expect(await conditions()).toEqual({ film: 'running', heir: 'running', other: 'running' })
  })

  it('unmounts a share that it uses no more', async () => {
    await engine.apply(sourceOf({ other: {} }), { open })
    expect(await native.run('cat', '/proc/mounts')).not.toContain(key)
  })
})
