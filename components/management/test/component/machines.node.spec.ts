import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createFolder, openManagement } from './management-kit.ts'

/** Makes the nodes services of a systemd that can reboot, and whose system is shutting down. */
async function pretendSystemd(): Promise<void> {
  const folder = await createFolder()
  const script = '#!/bin/sh\nif [ "$1" = is-active ]; then echo active; else echo stopping; fi\n'
  await writeFile(join(folder, 'systemctl'), script, { mode: 0o755 })
  vi.stubEnv('PATH', folder).stubEnv('INVOCATION_ID', 'test')
  onTestFinished(() => void vi.unstubAllEnvs())
}

it('a drain moves the work away, holds the turn, and a resume brings the work back', async () => {
  const { one, two, three, guest, say, time } = await openManagement()
  Object.assign(guest, { node: two.id, standbys: [three.id] })
  expect(await say(one, `drain ${two.id} --plan`)).toContain('wait for web to move')
  expect(await one.call('machines.show')).toMatchObject({ drains: [] })

  const drained = await say(one, `drain ${two.id}`)
  expect(drained).toContain(`${two.id} may be switched off.`)
  expect(drained).toMatch(/mycelium resume .*\n.*new key.* instead: mycelium node replace-key/)
  expect(guest.node).toBe(three.id)
  expect((await two.contextWith([])).workload?.takesWork()).toBe(false)
  expect((await three.status()).join()).toContain(`to end that: mycelium resume ${two.id}`)
  expect(one.events.concat(two.events, three.events)).toContainEqual(
    expect.objectContaining({ type: 'machine.maintenance', message: `${two.id} is drained.` }),
  )
  await expect(say(one, `drain ${three.id}`)).rejects.toThrow('only one machine is worked on')

  await two.kill()
  await expect(say(one, `resume ${two.id}`)).rejects.toThrow('is off or unreachable')
  await time.during(two.start())
  expect(await say(one, `resume ${two.id}`)).toContain('is back in service')
  expect(guest.node).toBe(two.id)
  expect(await one.call('machines.show')).toEqual({ drains: [], queue: [], rebootWaits: [] })
})

it('refuses each loss until it is accepted, and -y accepts only a brief one', async () => {
  const { one, two, three, guest, say } = await openManagement()
  guest.node = two.id
  await expect(say(one, `drain ${two.id}`)).rejects.toThrow(/web boots again.*--accept restart$/)
  await three.kill()
  await expect(say(one, `drain ${two.id} -y`)).rejects.toThrow(/no majority.*restart,majority$/)
  expect(await one.call('machines.show')).toMatchObject({ drains: [] })
  expect(await say(one, `drain ${two.id} -y --accept majority`)).toContain('may be switched off')
})

it('lists what the removal of a node loses', async () => {
  const { one, two, three, guest } = await openManagement()
  const lostWith = async ({ id: node }: typeof one) =>
    (await one.call('machines.losses', { node })) as { losses: { name: string }[] }
  Object.assign(guest, { node: two.id, standbys: [three.id] })
  expect(await lostWith(two)).toEqual({ losses: [] })
  await three.kill()
  expect((await lostWith(two)).losses.map(({ name }) => name)).toContain('majority')
})

it('another full node finishes the drain of a manager that has died', async () => {
  const { network, one, two, guest, time } = await openManagement(['full', 'full', 'light'])
  const light = network.nodes[2]!
  Object.assign(guest, { node: light.id, standbys: [one.id], isStuck: true })
  await one.call('machines.drain', { node: light.id })
  const managerOf = async (): Promise<string> =>
    /update on (\w+)/.exec((await one.status()).join())![1]!
  const manager = await time.until(managerOf)
  const [dead, other] = manager === one.id ? [one, two] : [two, one]
  await time.during(dead.kill())
  Object.assign(guest, { standbys: [other.id], isStuck: false })
  await time.until(async () =>
    expect(await other.call('machines.show')).toMatchObject({ drains: [{ phase: 'drained' }] }),
  )
  expect(guest.node).toBe(other.id)
})

it('a drained machine must stay on again once another has failed', async () => {
  const { one, two, three, say, time } = await openManagement()
  await say(one, `drain ${two.id}`)
  three.disconnect()
  const waits = [expect.stringContaining('--accept majority')]
  await time.until(async () =>
    expect(await one.call('machines.show')).toMatchObject({
      drains: [{ phase: 'draining', waits }],
    }),
  )
  expect((await three.status()).join()).toContain('no majority in reach')
  await expect(say(one, `drain ${two.id} --accept majority --for-good`)).resolves.toContain(
    `mycelium revoke ${two.id}`,
  )
})

it('revoking a drained machine ends its drain, and frees the turn', async () => {
  const { network, one, two, say, time } = await openManagement()
  await say(one, `drain ${two.id}`)
  await network.revoke(two)
  await time.until(async () =>
    expect(await one.call('machines.show')).toEqual({ drains: [], queue: [], rebootWaits: [] }),
  )
  await time.pass(1_000)
  const history = network.nodes.flatMap(({ events }) => events.map(({ message }) => message))
  expect(history).toContain(`${two.id} is drained.`)
  expect(history).not.toContain(`${two.id} is in service.`)
  await expect(two.call('machines.drain', { node: one.id })).rejects.toMatchObject({
    code: 'ERR_IDENTITY_NOT_AUTHORITY',
  })
})

it('reboots one machine at a time, the light ones first, each after its drain', async () => {
  const { one, two, three, guest, machineOf, say, time } = await openManagement([
    'full',
    'full',
    'light',
  ])
  vi.stubEnv('INVOCATION_ID', undefined)
  await expect(say(one, 'reboot --all')).rejects.toThrow('cannot reboot the machine')
  await pretendSystemd()
  Object.assign(guest, { node: three.id, standbys: [one.id], isStuck: true })
  const asking = () =>
    [one, two, three].filter((node) =>
      existsSync(join(machineOf(node).dataFolder, 'reboot-requests')),
    )
  await expect(say(one, 'reboot --all --accept majority --timeout 0')).rejects.toThrow(
    'not finished',
  )
  await time.pass(5_000)
  expect(asking()).toEqual([])
  guest.isStuck = false
  await time.until(() => expect(asking()).toHaveLength(1))
  await time.pass(5_000)
  expect(asking()).toEqual([three])
  expect(three.audit).toContainEqual(expect.objectContaining({ event: 'machine:reboot' }))
  expect(await one.call('machines.show')).toMatchObject({ queue: [two.id, one.id] })

  await say(one, `resume ${three.id} --force`)
  await time.until(() => expect(asking()).toContain(two))
  await say(one, 'reboot --cancel')
  await say(one, `resume ${two.id} --force`)
  await time.pass(5_000)
  expect(asking()).not.toContain(one)
})

it('keeps the time for needed reboots until it is cancelled', async () => {
  const { one, two, say } = await openManagement()
  await pretendSystemd()
  await expect(say(one, 'reboot --when-needed 03:00-03:00')).rejects.toThrow('must differ')
  await say(one, 'reboot --when-needed 03:00-05:00')
  expect((await two.status()).join()).toContain('needed reboots: 03:00-05:00')
  await say(two, 'reboot --cancel')
  expect(await one.call('machines.show')).not.toHaveProperty('window')
})

it('a system that shuts down drains itself first, and resumes when it is back', async () => {
  const { one, three, guest, time } = await openManagement(['full', 'full', 'light'])
  await pretendSystemd()
  Object.assign(guest, { node: three.id, standbys: [one.id] })
  await time.during(three.stop())
  expect(guest.node).toBe(one.id)
  await time.during(three.start())
  await time.until(() => expect(guest.node).toBe(three.id))
})

it('names a machine that has died first, and what ends the wait', async () => {
  const { one, two, three, guest, time } = await openManagement()
  Object.assign(guest, { node: one.id, standbys: [two.id], isStuck: true })
  await one.call('machines.drain', { node: one.id })
  await time.during(two.kill())
  const waits = [expect.stringMatching(/^--accept majority,restart .*\(--plan shows 1 more\)$/)]
  await time.until(async () =>
    expect(await three.call('machines.show')).toMatchObject({ drains: [{ waits }] }),
  )
  expect(await time.during(three.call('placement.capacity'))).toMatchObject({
    leaving: [{ node: one.id, isSurvived: false }],
  })
  const linesOf = async (line: string) =>
    (await time.during(three.run(...line.split(' ')))).stdout.split('\n')
  expect((await linesOf(`drain ${one.id} --plan`))[0]).toBe(`${two.id} is unreachable.`)
  guest.resumeWaits = ['web to be in sync']
  const wayOut = `mycelium resume ${one.id} --force`
  await expect(linesOf(`resume ${one.id} --timeout 0`)).rejects.toThrow(`To end it: ${wayOut}`)
  const resuming = three.run('resume', one.id)
  await time.pass(2_000)
  guest.resumeWaits = []
  const { stdout } = await time.during(resuming)
  expect(stdout).toMatch(
    new RegExp(`^${two.id} is unreachable\\. .*${wayOut}\n[^]*back in service`),
  )
})
