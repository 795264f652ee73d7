/** Tests that the users of the network's CA follow its replacement, on a daemon without guests. */
import { once } from 'node:events'
import { connect } from 'node:tls'
import { askCommand } from '@mycelium/component'
import { expect, it, vi } from 'vitest'
import { must, Place } from '../../packages/node/test/commands-kit.ts'
import { PATIENCE, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX })

async function shakeHands(url: string, ca: string): Promise<void> {
  const socket = connect({ host: '127.0.0.1', port: Number(new URL(url).port), ca })
  await once(socket, 'secureConnect').finally(() => socket.destroy())
}

it('the page, SSH and logins follow a new CA without a restart', async () => {
  await using place = new Place()
  const local = (line: string) => must(...line.split(' '), '--data-dir', place.path('a'))
  const login = async (line: string) =>
    await must('login', '--token-file', place.put('token', await local(line)))
  await local('init --name garden')
  const { socket } = await place.start('a', { vms: false, accessPort: 0, sshPort: 0, pagePort: 0 })
  await local('status --wait')
  await expect(local('ca')).rejects.toThrow('has no CA yet')
  await login('person add ann --grant network=admin')
  const page = (await askCommand(socket, 'page.on', {})) as { machines: [{ urls: [string] }] }
  const [url] = page.machines[0].urls
  const hostKeyOf = async (command: string) =>
    ((await askCommand(socket, command, {})) as { fingerprint: string }).fingerprint
  const [hostKey, former] = [await hostKeyOf('ssh.on'), await local('ca --pem')]
  await shakeHands(url, former)

  await expect(local('ca replace')).rejects.toThrow('give -y')
  await expect(must('--context', 'garden', 'ca', 'replace', '-y')).rejects.toThrow()
  expect(await local('ca --pem')).toBe(former)
  expect(await local('ca replace -y')).toMatch(/passwords end.*person invite ann/s)
  const ca = await local('ca --pem')
  await vi.waitFor(() => shakeHands(url, ca), PATIENCE)
  await expect(shakeHands(url, former)).rejects.toThrow('issuer certificate')
  expect(await hostKeyOf('ssh.show')).not.toBe(hostKey)
  await expect(must('--context', 'garden', 'whoami')).rejects.toThrow(
    /has replaced.*context remove/,
  )
  await must('context', 'remove', 'garden')
  expect(await login('person invite ann')).toContain('You are ann')
})
