import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { probeQemu, queryQemu } from '../../src/qemu/probe.ts'
import { createProbeSpawner, type QemuProcess, type QemuSpawner } from '../../src/qemu/spawner.ts'

/** Runs `use` with a directory in which qemu-system-x86_64 is a shell script. */
async function withFakeQemu<Value>(
  script: string,
  use: (folder: string) => Promise<Value>,
): Promise<Value> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-test-'))
  try {
    const path = join(folder, 'qemu-system-x86_64')
    await writeFile(path, `#!/bin/sh\n${script}\n`)
    await chmod(path, 0o755)
    return await use(folder)
  } finally {
    await rm(folder, { recursive: true })
  }
}

test('the installed QEMU passes', async () => {
  const probe = await probeQemu()
  expect(probe.binary).toMatch(/^\/.*\/qemu-system-/)
  expect(probe.machineType).toMatch(new RegExp(`-${probe.version.major}\\.${probe.version.minor}$`))
})

test('QEMU missing: says how to install it', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-test-'))
  try {
    await expect(
      probeQemu({ architecture: 'x86_64', searchPath: `relative:${folder}` }),
    ).rejects.toMatchObject({
      code: 'ERR_ENDOPHYTE_NO_QEMU',
      message:
        'qemu-system-x86_64 is not installed. ' +
        'To install it: sudo apt-get install qemu-system-x86',
    })
    await expect(probeQemu({ architecture: 'aarch64', searchPath: folder })).rejects.toMatchObject({
      fix: 'sudo apt-get install qemu-system-arm',
    })
  } finally {
    await rm(folder, { recursive: true })
  }
})

test.each([
  ['QEMU emulator version 7.1.0 (Debian)', '7.1.0'],
  ['something else', 'unknown'],
])('QEMU too old: %s', async (text, found) => {
  await withFakeQemu(`echo '${text}'`, async (searchPath) => {
    await expect(probeQemu({ architecture: 'x86_64', searchPath })).rejects.toMatchObject({
      code: 'ERR_ENDOPHYTE_QEMU_VERSION',
      found,
      needed: '7.2.0',
    })
  })
})

test('reports a QEMU that does not run or does not respond', async () => {
  await withFakeQemu('echo broken library >&2; exit 127', async (searchPath) => {
    await expect(probeQemu({ architecture: 'x86_64', searchPath })).rejects.toMatchObject({
      code: 'ERR_ENDOPHYTE_QEMU_START',
      output: 'broken library',
    })
  })
  await withFakeQemu("echo 'QEMU emulator version 9.0.0'", async (searchPath) => {
    await expect(probeQemu({ architecture: 'x86_64', searchPath })).rejects.toMatchObject({
      code: 'ERR_ENDOPHYTE_QEMU_START',
    })
  })
})

test('reports a QEMU that lacks required features', async () => {
  // This script responds like QEMU, but with empty lists.
  const answer = [
    "case $1 in --version) echo 'QEMU emulator version 9.0.0'; exit;; esac",
    'greeting=\'{"QMP": {"version": {"qemu": {"major": 9, "minor": 0, "micro": 0}}}}\'',
    'echo "$greeting" >&3',
    'while read -r line <&3; do',
    '  id=${line##*\\"id\\":}; echo "{\\"return\\": [], \\"id\\": ${id%\\}}}" >&3',
    'done',
  ].join('\n')
  await withFakeQemu(answer, async (searchPath) => {
    await expect(probeQemu({ architecture: 'x86_64', searchPath })).rejects.toMatchObject({
      code: 'ERR_ENDOPHYTE_QEMU_FEATURE',
      missing: expect.arrayContaining([
        'QMP command xen-save-devices-state',
        'migration capability x-ignore-shared',
        'machine type pc-q35-9.0',
      ]) as string[],
    })
  })
})

test('an abort rejects with its reason', async () => {
  const reason = new Error('enough')
  await expect(probeQemu({ signal: AbortSignal.abort(reason) })).rejects.toBe(reason)
})

test('an abort ends a query that QEMU never answers, and that QEMU', async () => {
  const { binary } = await probeQemu()
  const [given, reason] = [new AbortController(), new Error('enough')]
  let started: QemuProcess | undefined
  const spawner: QemuSpawner = {
    spawn: async (...args) => (started = await createProbeSpawner().spawn(...args)),
  }
  const asked = queryQemu(binary, 'tcg', { spawner, signal: given.signal }, (qmp) => {
    if (started) process.kill(started.pid, 'SIGSTOP')
    queueMicrotask(() => given.abort(reason))
    return qmp.execute('query-machines')
  })
  await expect(asked).rejects.toBe(reason)
  expect(await started?.exited).toEqual({ signal: 'SIGKILL' })
})
