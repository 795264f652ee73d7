/** Runs code in a network namespace that loses the first SYNs, and has no route for IPv6. */
import { spawnSync } from 'node:child_process'

const NAMESPACE = ['--user', '--map-root-user', '--net', '--mount']
const options = { encoding: 'utf8', env: { PATH: '/usr/sbin:/usr/bin' }, timeout: 240_000 } as const

/** The C library returns only the families that the machine has. A SYN has 60 bytes. */
const setUp = (
  lostSyns: number,
): string => String.raw`set -e; ip link set lo up; mount -t tmpfs none /run
printf '127.0.0.1 far.test\n2001:db8::1 far.test\n' > /run/hosts; mount --bind /run/hosts /etc/hosts
ip address add 192.0.2.1/32 dev lo; ip address add 2001:db8:1::1/128 dev lo
nft 'add table ip slow; add chain ip slow in { type filter hook input priority 0; }
  add rule ip slow in tcp flags == syn quota until ${60 * lostSyns + 40} bytes drop'
exec "$@"`

/** A suffix for the name of a skipped test, or an empty string if it can run. */
export const NO_SLOW_PATH: string =
  spawnSync('unshare', [...NAMESPACE, 'sh', '-c', setUp(1), 'sh', 'true'], options).status === 0
    ? ''
    : ' (not tried: it needs namespaces, iproute2 and nftables)'

/**
 * Runs a module, and returns its output and errors. In it, `host` has the name and port of a web
 * server that answers 404. The name has an address of each family.
 */
export function runOnSlowPath(code: string, lostSyns = 1): string {
  const program = `
    const server = (await import('node:http')).createServer((_, one) => one.writeHead(404).end())
    await (await import('node:events')).once(server.listen(0, '127.0.0.1'), 'listening')
    const host = 'far.test:' + server.address().port
    ${code}
    server.close().closeAllConnections()`
  const node = [process.execPath, '--conditions=@mycelium/source', '--eval', program]
  const ran = spawnSync(
    'unshare',
    [...NAMESPACE, 'sh', '-c', setUp(lostSyns), 'sh', ...node],
    options,
  )
  return (ran.stdout + ran.stderr).trim()
}
