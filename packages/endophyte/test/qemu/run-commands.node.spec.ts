/** Tests `native/src/shim/qemu_pause.c` with its client, in a QEMU that has no guest. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { DESCRIPTOR } from '../../src/core/qemu/qemu-descriptors.ts'
import { Shim } from '../../src/machine/shim.ts'
import { openNamelessFile } from '../../src/qemu/nameless-file.ts'
import { PauseClient } from '../../src/qemu/pause-client.ts'
import { probeQemu } from '../../src/qemu/probe.ts'
import { RunCommands } from '../../src/qemu/run-commands.ts'
import { connectQmp } from '../../src/qemu/qmp-client.ts'

/** @param environment - overrides that of the shim */
async function start(environment: NodeJS.ProcessEnv = {}) {
  const { binary, version } = await probeQemu()
  const [state, shim] = [await openNamelessFile(), Shim.open(version)!]
  const stdio = Array<'ignore' | 'pipe' | number>(DESCRIPTOR.state).fill('ignore')
  stdio[DESCRIPTOR.qmp] = 'pipe'
  stdio.push(state.fd)
  const env = { ...process.env, ...shim.environment(stdio.length), ...environment }
  const monitor = ['-chardev', `socket,id=qmp,fd=${DESCRIPTOR.qmp}`, '-mon', 'qmp,mode=control']
  const args = ['-machine', 'none', '-nodefaults', '-display', 'none', ...monitor]
  const qemu = spawn(binary, args, { stdio: [...stdio, ...shim.descriptors], env })
  const exited = once(qemu, 'exit')
  onTestFinished(async () => {
    qemu.kill('SIGKILL')
    await exited
    shim.close()
    await state.close()
  })
  const socket = qemu.stdio[DESCRIPTOR.qmp] as Socket
  const qmp = await connectQmp({ socket })
  await vi.waitFor(() => expect(shim.pauseSocket).toBeDefined(), { timeout: 30_000 })
  const events: string[] = []
  for (const name of ['STOP', 'RESUME'] as const)
    qmp.addEventListener(name, () => events.push(name))
  const write = vi.spyOn(socket, 'write')
  const sent = (): string[] =>
    write.mock.calls
      .flatMap(([text]) => (text as string).match(/(?<="execute":")[^"]+/g) ?? [])
      .filter((command) => command !== 'query-status')
  const commands = new RunCommands(qmp, shim.pauseSocket)
  return { qemu, qmp, socket, commands, state, events, sent }
}

test('the shim pauses, saves and resumes without QMP, and saves the same state', async () => {
  const { qmp, commands, state, events, sent } = await start()
  const { stopped, saved } = commands.stopAndSave()
  await stopped
  expect(events).toEqual(['STOP'])
  await saved
  const { buffer, bytesRead } = await state.read({ position: 0 })
  expect(buffer.toString('latin1', 0, 4)).toBe('QEVM')
  expect(sent()).toEqual([])
  await new RunCommands(qmp, undefined).stopAndSave().saved
  expect(await state.read({ position: 0 })).toEqual({ buffer, bytesRead })
  await commands.continue()
  expect(events).toEqual(['STOP', 'RESUME'])
  expect(sent()).toEqual(['stop', 'xen-save-devices-state'])
})

test('a pause is reported only after its event, however late that is', async () => {
  const { socket, commands, events } = await start()
  const written = socket.bytesWritten
  socket.pause()
  const eventsThen = commands.stopAndSave().stopped.then(() => [...events])
  await vi.waitFor(() => expect(socket.bytesWritten).toBeGreaterThan(written), { timeout: 30_000 })
  socket.resume()
  expect(await eventsThen).toEqual(['STOP'])
})

test('QMP carries out what the shim declines or fails to do', async () => {
  const { commands, state, events, sent } = await start({ MYCELIUM_STATE_PATH: '/dev/null/none' })
  await commands.continue() // It runs already.
  await commands.stopAndSave().saved
  expect(sent()).toEqual(['cont', 'xen-save-devices-state'])
  expect((await state.stat()).size).toBeGreaterThan(0)
  await commands.stopAndSave().saved // It is paused already.
  expect(sent().slice(2)).toEqual(['stop', 'xen-save-devices-state'])
  expect(events).toEqual(['STOP'])
})

test('a guest that is known to be paused is saved only once', async () => {
  const { commands, state, sent } = await start()
  await commands.stopAndSave().saved
  await state.truncate()
  const byShim = vi.spyOn(PauseClient.prototype, 'stopAndSave')
  onTestFinished(() => byShim.mockRestore())
  await commands.stopAndSave(false).saved
  expect(byShim).not.toHaveBeenCalled()
  expect(sent()).toEqual(['stop', 'xen-save-devices-state'])
  expect((await state.stat()).size).toBeGreaterThan(0)
})

test('requests fail with the error of QMP when QEMU is killed', async () => {
  const { qemu, commands } = await start()
  qemu.kill('SIGSTOP')
  const { stopped, saved } = commands.stopAndSave()
  qemu.kill('SIGKILL')
  const lost = { status: 'rejected', reason: { code: 'ERR_ENDOPHYTE_QMP_LOST' } }
  expect(await Promise.allSettled([stopped, saved])).toMatchObject([lost, lost])
  await expect(commands.continue()).rejects.toMatchObject(lost.reason)
})
