/**
 * Runs the guest's own engine on this machine's kernel, in namespaces that end with this process.
 */
import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { mkdtemp } from 'node:fs/promises'
import { createConnection } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Duplex } from 'node:stream'
import { promisify } from 'node:util'
import { prepareComposeTree } from '@mycelium/images'
import { EngineApi, EngineConnections } from '../engine/api/engine-api.ts'

export interface NativeEngine {
  readonly socketPath: string
  /** The id of its init process. `/proc/PID/root` is its root, and its network is isolated. */
  readonly pid: number
  readonly connect: () => Promise<Duplex>
  /** Runs a program in the engine's namespaces, and returns its output. */
  run(...words: readonly string[]): Promise<string>
  load(archivePath: string): Promise<void>
  /** Kills all its processes, starts it with the same files, and runs the project's boot script. */
  reboot(): Promise<void>
  stop(): Promise<void>
}

/**
 * The outer script creates the in-memory files and the cgroups, and removes both. Under cgroup v1
 * the groups are below the caller's, whose limits still apply; v2 gives no controllers to a group
 * there.
 */
const OUTER = `set -eu
folder=$1 tree=$2 enter=$3 inner=$4 groups=
trap 'for group in $groups; do find "$group" -depth -type d -delete || :; done
  cd /; umount -l "$folder/memory" || :; rm -r "$folder"' EXIT
cd "$folder"; mkdir memory kit; mount -t tmpfs tmpfs memory; cd memory
mkdir upper work root docker srv
mount -t overlay overlay -o "lowerdir=$tree,upperdir=upper,workdir=work" root
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then groups=/sys/fs/cgroup/\${folder##*/}
else
  while IFS=: read -r _ name own; do
    [ -z "$name" ] || groups="$groups /sys/fs/cgroup/\${name#name=}\${own%/}/\${folder##*/}"
  done < /proc/self/cgroup
fi
while unshare --mount --pid --net --uts --ipc --fork sh -c "$enter" sh "$inner" $groups; do :; done`

/** Enters the cgroups, and makes them the roots of the engine's cgroup namespace. */
const ENTER = `set -eu
inner=$1; shift
for group; do
  [ ! -d "$group" ] || find "$group" -depth -type d -delete
  mkdir "$group"
  for file in cpuset.cpus cpuset.mems; do
    [ ! -e "$group/../$file" ] || cat "$group/../$file" > "$group/$file"
  done
  echo 0 > "$group/cgroup.procs"
done
exec unshare --cgroup sh -c "$inner"`

/**
 * Runs one boot. A line of input causes a reboot, and the end of input a shutdown. The engine has
 * its own device files, because crun makes the user of each container the owner of `/dev/null`.
 */
const INNER = `set -eu
read -r pid _ < /proc/self/stat
cd root; mkdir -p proc sys dev kit old var/lib/docker
mount --bind ../docker var/lib/docker; mount --bind ../srv srv; mount --bind ../../kit kit
mount -t proc proc proc; mount -o bind,ro proc/sys/kernel proc/sys/kernel
mount -t sysfs -o ro sysfs sys; mount -t tmpfs tmpfs run; mount -t tmpfs -o mode=755 tmpfs dev
mknod -m 666 dev/null c 1 3; mknod -m 666 dev/zero c 1 5; mknod -m 666 dev/urandom c 1 9
at=sys/fs/cgroup
if [ -e /$at/cgroup.controllers ]; then
  mount -t cgroup2 cgroup2 $at; mkdir $at/init
  echo 0 > $at/init/cgroup.procs
  for name in $(cat $at/cgroup.controllers); do echo +$name > $at/cgroup.subtree_control; done
else
  mount -t tmpfs tmpfs $at
  for name in $(cut -d : -f 2 /proc/self/cgroup); do
    mkdir $at/\${name#name=}; mount -t cgroup -o $name cgroup $at/\${name#name=}
  done
fi
pivot_root . old; cd /; hash -r; busybox umount -l /old; busybox mount --make-rshared /
busybox ip link set lo up
echo 'nameserver 127.0.0.1' > /etc/resolv.conf
rm -f /kit/docker.sock
cp /etc/docker/daemon.json /run
dockerd --config-file /run/daemon.json --pidfile /run/dockerd.pid \\
  -H unix:///run/docker.sock -H unix:///kit/docker.sock > /run/log 2>&1 &
until grep -qs 'API listen' /run/log; do
  kill -0 $! || { tail /run/log >&2; exit 1; }
  sleep 0.1
done
echo "$pid"
exec 3<&0; read -r _ <&3 &
wait $! # which takes in orphans`

const ENV = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root' }

/** Returns a suffix for the name of a skipped test, or an empty string if the engine can run. */
export function nativeEngineLack(): string {
  const words = [
    '--mount',
    '--net',
    '--cgroup',
    'find',
    '/sys/fs/cgroup',
    '-maxdepth',
    '2',
    '-name',
    'cgroup.procs',
    '-writable',
  ]
  const { status, stdout } = spawnSync('unshare', words)
  return status === 0 && stdout.length > 0
    ? ''
    : ' (skipped without root, namespaces and control groups)'
}

export async function startNativeEngine(): Promise<NativeEngine> {
  const { treePath } = await prepareComposeTree()
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-engine-'))
  // Detach it, so that a signal to the caller's process group does not prevent its cleanup.
  const child = spawn(
    'unshare',
    ['--mount', 'sh', '-c', OUTER, 'sh', folder, treePath, ENTER, INNER],
    { env: ENV, detached: true },
  )
  const closed = once(child, 'close')
  const said = child.stderr.toArray()
  const boots = createInterface(child.stdout)[Symbol.asyncIterator]()
  const booted = async (): Promise<number> => {
    const line = await boots.next()
    if (line.done) throw new Error(`the engine does not start: ${(await said).join('')}`)
    return Number(line.value)
  }
  const socketPath = join(folder, 'kit/docker.sock')
  const engine = {
    socketPath,
    pid: await booted(),
    connect: async (): Promise<Duplex> => {
      const socket = createConnection(socketPath)
      await once(socket, 'connect')
      return socket
    },
    async run(...words: readonly string[]): Promise<string> {
      const entering = [`--target=${engine.pid}`, '--mount', '--pid', '--net', '--', ...words]
      return (await promisify(execFile)('nsenter', entering, { env: ENV })).stdout
    },
    async load(archivePath: string): Promise<void> {
      const connections = new EngineConnections(engine.connect)
      const api = new EngineApi(connections, new AbortController().signal)
      await api.call('POST /images/load', { tar: createReadStream(archivePath) })
      connections.destroy()
    },
    async reboot(): Promise<void> {
      child.stdin.write('\n')
      engine.pid = await booted()
      await engine.run('sh', '/srv/mycelium/boot')
    },
    async stop(): Promise<void> {
      child.stdin.destroy()
      await closed
    },
  }
  await engine.load(join(treePath, 'usr/share/mycelium/tools.tar'))
  return engine
}
