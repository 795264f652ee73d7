import type { SshView } from './commands.ts'

/** Describes the SSH server for a terminal. */
export function sshLines(view: SshView): string[] {
  const { isOn, shared, sharedLack, machines, fingerprint, knownHosts } = view
  if (!isOn) return ['SSH is off. To serve it: mycelium ssh on']
  const [best] = [...(sharedLack ? [] : shared), ...machines]
  if (!best || !knownHosts) return ['No full node serves SSH now: mycelium status says why.']
  return [
    `For a shell: ssh ssh://PROJECT.SERVICE@${best}`,
    'To let a person in: mycelium ssh add PERSON id_ed25519.pub',
    '',
    `shared       ${[shared.join(' '), sharedLack].filter(Boolean).join(': ')}`,
    `machines     ${machines.join(' ')}`,
    `host key     ${fingerprint}`,
    `known_hosts  ${knownHosts}`,
  ]
}

/** Returns the line of `known_hosts` for some `HOST:PORT`s. OpenSSH leaves port 22 out there. */
export function knownHostsLine(addresses: readonly string[], publicKey: string): string {
  const hosts = addresses.map((address) =>
    address.replace(/^\[?(.*?)\]?:(\d+)$/, address.endsWith(':22') ? '$1' : '[$1]:$2'),
  )
  return `${hosts.join()} ${publicKey}`
}
