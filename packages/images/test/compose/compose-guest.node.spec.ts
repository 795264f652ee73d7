/** Tests the Compose guest without booting it. ../programs/compose-guest.ts covers the rest. */
import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { engineFingerprint, guestSettingArguments, prepareComposeGuest } from '../../src/index.ts'

it('rejects a mirror that Debian has not signed, even if apt is set to allow it', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'mirror-'))
  onTestFinished(async () => {
    vi.unstubAllEnvs()
    await rm(folder, { recursive: true })
  })
  for (const path of ['debian/dists/trixie', 'debian-security/dists/trixie-security']) {
    await mkdir(join(folder, path), { recursive: true })
    await writeFile(join(folder, path, 'Release'), 'Components: main\n')
  }
  await writeFile(join(folder, 'apt.conf'), 'Acquire::AllowInsecureRepositories "true";\n')
  vi.stubEnv('APT_CONFIG', join(folder, 'apt.conf'))
  vi.stubEnv('DEBIAN_MIRROR', `file:${folder}/debian`)
  const cacheFolder = join(folder, 'cache')
  await expect(prepareComposeGuest({ cacheFolder })).rejects.toThrow(/is not signed/)
  expect(await readdir(cacheFolder)).toEqual([])
})

it('encodes a boot file as one kernel argument that printf decodes again', () => {
  const text = '-----A B-----\n1+/=\n"*" \\0 %s ä\n'
  const word = guestSettingArguments({ files: { 'ca.pem': text } })
  const [, escaped = ''] = /^guest\.file=ca\.pem:([^\s"*]+)$/.exec(word) ?? []
  expect(execFileSync('printf', ['%b', escaped], { encoding: 'utf8' })).toBe(text)
  expect(() => guestSettingArguments({ files: { '../a': '' } })).toThrow(/plain names/)
})

it("reads the engine's fingerprint from the last complete line that has one", () => {
  const line = (digit: string): string => `guest: engine certificate sha256 ${digit.repeat(64)}`
  const lines = [line('a'), `${line('b')}\r`, `web: ${line('c')}`, line('d').slice(0, -1)]
  expect(engineFingerprint(lines)).toBe('b'.repeat(64))
  expect(engineFingerprint([])).toBeUndefined()
})
