/** Host processes keep working after the daemon that started them and its files are replaced. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'

const PROGRAM = fileURLToPath(new URL('programs/outliving-host.ts', import.meta.url))
/**
 * Mimics systemd's `PrivateTmp`: once removed, the directory stays mounted but accepts no files.
 */
const IN_PRIVATE_TMP = 'mount --bind "$0" "$TMPDIR" && exec "$@"'

test('a host survives removal of its temp directory, programs and image', async ({ skip }) => {
  skip(process.getuid?.() !== 0, 'only root may mount')
  const folder = mkdtempSync(join(tmpdir(), 'outliving-'))
  chmodSync(folder, 0o1777)
  const node = [process.execPath, '--conditions=@mycelium/source', PROGRAM]
  // Do not mount over /tmp itself, which may contain this checkout.
  const env = { ...process.env, TMPDIR: mkdtempSync(`${folder}-`) }
  onTestFinished(() => rmSync(env.TMPDIR, { recursive: true }))
  const args = ['--mount', 'sh', '-c', IN_PRIVATE_TMP, folder, ...node]
  const host = spawn('unshare', args, { env, stdio: ['pipe', 'pipe', 'inherit'] })
  await once(host.stdout, 'data')
  rmSync(folder, { recursive: true })
  host.stdin.write('go on')
  expect(await text(host.stdout)).toBe('loaded')
})
