/** Runs programs/dhcp.ts, the test of leased virtual IPs against dnsmasq. */
import { execFile, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { NO_DNSMASQ } from '@mycelium/test-support/dnsmasq'
import { expect, it, onTestFinished } from 'vitest'

const CONTAINER = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc']
const canContain = spawnSync('unshare', [...CONTAINER, 'ip', '-V']).status === 0
const why = canContain ? NO_DNSMASQ : ' (not tried: it needs root and iproute2)'

it.skipIf(why)(
  `gateways lease an address from dnsmasq, pass it on, renew and release it${why}`,
  { timeout: 240_000 },
  async ({ signal }) => {
    const folder = mkdtempSync(join(tmpdir(), 'dhcp-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const program = join(import.meta.dirname, 'programs/dhcp.ts')
    const line = [...CONTAINER, process.execPath, '--conditions=@mycelium/source', program, folder]
    const { stdout } = await promisify(execFile)('unshare', line, { signal, killSignal: 'SIGKILL' })
    expect(stdout).toMatch(/done\n$/)
  },
)
