/** Tests guest/keepalive.c on this machine's kernel. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

test("a program gets the kernel's keep-alive time, and keeps its other options", () => {
  const folder = mkdtempSync(join(tmpdir(), 'keepalive-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [wrapper = '', asker = ''] = ['../../guest/keepalive.c', '../programs/ask-keepalive.c'].map(
    (source, index) => {
      const program = join(folder, `${index}`)
      const flags = ['-Wall', '-Wextra', '-Werror', '-o', program]
      execFileSync('gcc', [...flags, join(import.meta.dirname, source)])
      return program
    },
  )
  const seconds = readFileSync('/proc/sys/net/ipv4/tcp_keepalive_time', 'utf8').trim()
  expect(String(execFileSync(asker))).toBe('15 15')
  // Without new privileges, anybody may install the filter.
  const wrapped = execFileSync('setpriv', ['--no-new-privs', wrapper, asker])
  expect(String(wrapped)).toBe(`${seconds} 15`)
})
