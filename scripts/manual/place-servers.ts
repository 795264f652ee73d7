/**
 * Tests `places` and `backup` against the S3 servers that Debian does not package, and `backup`
 * against a recent restic. They are installed from conda-forge into the checkout, and the servers
 * listen on loopback while their tests run. Exits with 3 if they cannot be installed.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'

const PACKAGES = {
  minio: 'minio-server=2025.01.20.14.49.07',
  weed: 'seaweedfs=4.18',
  garage: 'garage=2.2.0',
  restic: 'restic=0.18.1',
}

const root = join(import.meta.dirname, '../..')
const prefix = join(root, 'node_modules/.cache/place-servers')
const programs = join(prefix, 'bin')

if (!Object.keys(PACKAGES).every((name) => existsSync(join(programs, name)))) {
  const from = ['--override-channels', '--channel', 'conda-forge']
  const args = ['create', '--yes', '--quiet', '--prefix', prefix, ...from]
  const made = spawnSync('micromamba', [...args, ...Object.values(PACKAGES)], { stdio: 'inherit' })
  if (made.status !== 0) {
    console.error(`skipped: ${made.error ? 'micromamba is missing' : 'they were not installed'}`)
    process.exit(3)
  }
}

const files = ['packages/places/test/servers', 'packages/backup/test/restic']
const tests = ['node_modules/vitest/vitest.mjs', 'run', ...files]
const env = { ...process.env, MYCELIUM_PLACE_SERVERS: programs }
const { status } = spawnSync(process.execPath, tests, { cwd: root, env, stdio: 'inherit' })
process.exitCode = status ?? 1
