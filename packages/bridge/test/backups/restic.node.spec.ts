/** Runs our own client and stock restic against a store, through a tunnel. */
import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { bytesAsVolume, createRepository, pruneRepository } from '@mycelium/backup'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { describe, expect, it } from 'vitest'
import { MEBIBYTE, newFolder, ServedStore } from './served-store.ts'

const NO_RESTIC = existsSync('/usr/bin/restic') ? '' : ' (skipped without restic)'
const URL = 'bridge:parents/backups'
const passphrase = 'correct horse'

async function restic(repository: string, ...args: string[]): Promise<string> {
  const env = { PATH: '/usr/bin', RESTIC_REPOSITORY: repository, RESTIC_PASSWORD: passphrase }
  return (await promisify(execFile)('restic', ['--no-cache', ...args], { env })).stdout
}

function restUrlOf({ tunnel: { restServer, login } }: ServedStore): string {
  return `rest:${restServer.replace('//', `//${login.user}:${login.password}@`)}`
}

describe.skipIf(NO_RESTIC)(`a store with restic${NO_RESTIC}`, { timeout: 240_000 }, () => {
  it('fills up, refuses deletion, and is pruned while the host allows it', async () => {
    const store = await ServedStore.start(6 * MEBIBYTE)
    const { restServer, login } = store.tunnel
    const init = { passphrase, restServer, login }
    await using repository = await createRepository(URL, init)
    const [old, kept, next] = [1, 2, 3].map(() => randomBytes(2 * MEBIBYTE))
    const { id } = await repository.save('disk', bytesAsVolume(old!), { manifest: 'old' })
    await repository.save('kept', bytesAsVolume(kept!))
    await expect(repository.save('disk', bytesAsVolume(next!))).rejects.toMatchObject({
      reason: 'full',
      message: expect.stringMatching(/is full: it would exceed its limit of 6 MiB\. Ask its host/),
    })
    await expect(repository.remove(id)).rejects.toMatchObject({
      reason: 'denied',
      message: expect.stringMatching(/the store is append-only.*bridge allow-deletion/),
    })

    store.allowDeletion(1)
    await repository.remove(id)
    await pruneRepository(URL, { ...init, repackBytesMax: 0 })
    store.advance(1)
    expect(await store.usedBytes()).toBeLessThan(3 * MEBIBYTE)
    await repository.save('disk', bytesAsVolume(next!))
    expect((await repository.check()).damaged).toEqual([])
    expect(await restic(restUrlOf(store), 'check', '--read-data')).toContain('no errors')

    // The host can also hand over the disk.
    const target = newFolder()
    await restic(store.folder, 'restore', 'latest', '--host', 'kept', '--target', target)
    expect(readFileSync(join(target, 'disk.img')).equals(kept!)).toBe(true)
  })

  it.skipIf(ONLY_LONG)(`serves a repository of restic alone${ONLY_LONG}`, async () => {
    const [store, source] = [await ServedStore.start(64 * MEBIBYTE), newFolder()]
    const run = (...args: string[]) => restic(restUrlOf(store), ...args)
    writeFileSync(join(source, 'letter'), 'Dear parents')
    await run('init')
    await run('backup', source)
    // Depending on its version, restic reports this by its exit code or only by a message.
    await run('forget', 'latest').catch(() => {})
    expect(await run('dump', 'latest', join(source, 'letter'))).toBe('Dear parents')
  })
})
