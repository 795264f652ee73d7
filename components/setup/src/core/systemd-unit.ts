/** The parameters of the daemon's systemd unit (systemd.service(5), systemd.exec(5)). */

export interface UnitInit {
  /** The program and its arguments, with absolute paths, because systemd runs no shell. */
  readonly command: readonly string[]
  readonly dataFolder: string
  /** The other paths that the daemon opens, both as given and with symlinks resolved. */
  readonly needs: readonly string[]
  /** The owner of the data directory. The daemon refuses a directory that another user owns. */
  readonly uid: number
}

/** The paths that `ProtectHome=yes` hides. */
const HOMES = /^\/(?:home|root|run\/user)(?:\/|$)/
/** The paths that `PrivateTmp=yes` hides. */
const TEMPORARY = /^(?:\/var)?\/tmp(?:\/|$)/

/** Used only for root, because systemd recursively assigns these directories to the unit's user. */
const SYSTEM_FOLDERS = `RuntimeDirectory=mycelium
RuntimeDirectoryMode=0750
RuntimeDirectoryPreserve=yes
StateDirectory=mycelium
StateDirectoryMode=0700`

/** A file of the system, with its absolute path. */
export interface SystemFile {
  readonly path: string
  readonly text: string
}

/**
 * Certificates need the right time. The unit only orders itself after the target and wants no
 * service that waits for NTP, because such a service would hold up a boot without NTP for ever.
 */
const AFTER_CLOCK = 'After=time-sync.target'
/**
 * Most of a standby's memory is never touched, so the kernel would swap it out, and a takeover
 * would wait for the disk. systemd ignores this on a kernel without the memory controller.
 */
const NO_SWAP = 'MemorySwapMax=0'
/**
 * By default the node with all its guests weighs as much as one other service or container, which
 * is 100. The minimum keeps the code of its processes in memory while other programs take the rest.
 */
const SHARE_OF_MACHINE = `CPUWeight=1000
IOWeight=1000
MemoryMin=512M`

/**
 * The drop-in of the Debian package. It has what {@link renderUnit} has gained since the first
 * release, so that older units get that too, and keep their options and edits.
 */
export const PACKAGE_DROP_IN: SystemFile = {
  path: '/usr/lib/systemd/system/mycelium.service.d/10-package.conf',
  text: `[Unit]\n${AFTER_CLOCK}\n\n[Service]\n${NO_SWAP}\n${SHARE_OF_MACHINE}\n`,
}

/** The exception for needrestart(1), which restarts services after updates of their libraries. */
export const NEEDRESTART_FILE: SystemFile = {
  path: '/etc/needrestart/conf.d/mycelium.conf',
  text: `# Guests outlive a restart of this unit and keep their old libraries, so needrestart
# would restart it after every run of apt. "mycelium status" says how to renew such guests.
$nrconf{override_rc}{qr(^mycelium\\.service$)} = 0;
`,
}

/** The drop-in that lifts the sandbox, in which pods cannot run. */
export const KUBERNETES_DROP_IN = `[Service]
NoNewPrivileges=no
ProtectSystem=no
ProtectHome=no
PrivateTmp=no
ReadWritePaths=
ProtectKernelModules=no
ProtectKernelLogs=no
RestrictSUIDSGID=no
LockPersonality=no
CapabilityBoundingSet=~
Delegate=yes
TasksMax=infinity
LimitNOFILE=1048576
`

/** True if a reboot, a system cleanup or npm may remove the path. */
export function isTemporaryPath(path: string): boolean {
  return TEMPORARY.test(path) || path.includes('/_npx/')
}

/**
 * Renders the unit. VM host processes outlive the daemon, so `KillMode=process` ends only the
 * daemon, and the directory of its sockets is preserved. The OOM killer takes other programs first,
 * and the loss of one process to it stops no other.
 *
 * The sandbox is as strict as the fabric, guests and their networking allow. `ProtectClock` is not
 * set, because some versions of systemd then also hide /dev/kvm and /dev/net/tun. Neither is
 * `RestrictSUIDSGID`: it blocks openat2(2), without which recent builds of GNU tar cannot unpack
 * the packages of a guest (https://github.com/systemd/systemd/issues/43314). The CPU controller is
 * delegated, because cgroups limit the CPU time of guests.
 *
 * There is no start limit. By default systemd gives up after five quick failures, such as those of
 * a daemon whose listen address appears late in the boot.
 *
 * `/mnt` is writable for witnesses, which another machine may add at any time. The unit names no
 * share below it, so a NAS that is off does not delay the start, and later mounts propagate.
 */
export function renderUnit({ command, dataFolder, needs, uid }: UnitInit): string {
  const isNeeded = (pattern: RegExp): boolean =>
    [dataFolder, ...needs].some((it) => pattern.test(it))
  const [program = '', ...args] = command
  // systemd expands variables only in arguments.
  const words = [program, ...args.map((word) => word.replaceAll('$', '$$$$'))]
  return `[Unit]
Description=Digital Mycelium Network node
Wants=network-online.target
Wants=mycelium-reboot.path
After=network-online.target
${AFTER_CLOCK}
RequiresMountsFor=${quoted(dataFolder)}
StartLimitIntervalSec=0

[Service]
Type=exec
ExecStart=${words.map(quoted).join(' ')}
Restart=always
RestartSec=1
KillMode=process
OOMScoreAdjust=-999
OOMPolicy=continue
${uid === 0 ? SYSTEM_FOLDERS : `User=${uid}`}
CacheDirectory=mycelium
CacheDirectoryMode=0700
Environment=XDG_CACHE_HOME=/var/cache
ReadWritePaths=${quoted(dataFolder)}
ReadWritePaths=-/mnt
UMask=0077
NoNewPrivileges=yes
${isNeeded(TEMPORARY) ? 'ReadWritePaths=/tmp /var/tmp' : 'PrivateTmp=yes'}
ProtectSystem=strict
ProtectHome=${isNeeded(HOMES) ? 'read-only' : 'yes'}
ProtectKernelModules=yes
ProtectKernelLogs=yes
CapabilityBoundingSet=~CAP_SYS_TIME CAP_WAKE_ALARM
Delegate=cpu
${NO_SWAP}
${SHARE_OF_MACHINE}
LockPersonality=yes
LimitNOFILE=65536

[Install]
WantedBy=multi-user.target
`
}

/**
 * Renders the units with which root reboots the machine when the daemon asks for it, since the
 * daemon's sandbox cannot. They run nothing that the daemon can change.
 *
 * @param folder - the directory of the requests, in which only that of the current boot counts
 */
export function renderRebootUnits(folder: string): { path: string; service: string } {
  return {
    path: `[Unit]
Description=Reboot requests of the Digital Mycelium Network node
PartOf=mycelium.service

[Path]
PathExists=${folder.replaceAll('%', '%%').replaceAll('\n', '\\n')}/%b
`,
    service: `[Unit]
Description=Reboot for the Digital Mycelium Network node

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=systemctl reboot
`,
  }
}

/** True if the text of a unit runs the node of this data directory. */
export function isUnitOf(unit: string, dataFolder: string): boolean {
  return unit.includes(`\nReadWritePaths=${quoted(dataFolder)}\n`)
}

/** The options of `up` in a unit. */
export interface UnitOptions {
  readonly configFolder: string | undefined
  /** The options besides the directories, each as `--name` or `--name=value`. */
  readonly args: readonly string[]
}

/**
 * Reads the options of `up` from the text of a unit.
 *
 * @param replacements - options that replace all of the unit's with the same name
 */
export function optionsIn(unit: string, replacements: readonly string[] = []): UnitOptions {
  const [, line = ''] = /^ExecStart=(.*)$/m.exec(unit.replaceAll('\\\n', ' ')) ?? []
  const words = (line.match(/"(?:[^"\\]|\\.)*"|\S+/g) ?? []).map(unquoted)
  const options = words.flatMap((word, index) => {
    if (!word.startsWith('--') || !words.slice(0, index).includes('up')) return []
    const next = words[index + 1] ?? '--'
    return next.startsWith('--') ? word : `${word}=${next}`
  })
  const nameOf = (option: string): string => option.replace(/=.*/s, '')
  const omitted = new Set(['--data-dir', '--config-dir', ...replacements.map(nameOf)])
  return {
    configFolder: options.find((one) => nameOf(one) === '--config-dir')?.replace(/.*?=/, ''),
    args: options.filter((one) => !omitted.has(nameOf(one))),
  }
}

/**
 * Renders a drop-in that lets the daemon write to one more directory, which may be absent at the
 * start. `ReadWritePaths` cannot reach into a hidden directory, so that becomes read-only instead.
 *
 * @param real - the directory with symlinks resolved
 */
export function renderWritable(directory: string, real: string): string {
  const isIn = (pattern: RegExp): boolean => pattern.test(directory) || pattern.test(real)
  return [
    '[Service]',
    `ReadWritePaths=${quoted(`-${directory}`)}`,
    ...(isIn(HOMES) ? ['ProtectHome=read-only'] : []),
    ...(isIn(TEMPORARY) ? ['PrivateTmp=no', 'ReadWritePaths=/tmp /var/tmp'] : []),
    '',
  ].join('\n')
}

/** Quotes a string as one word of a unit file, and escapes `%` specifiers. */
function quoted(word: string): string {
  const escaped = word
    .replaceAll('\\', '\\\\')
    .replaceAll('"', '\\"')
    .replaceAll('%', '%%')
    .replaceAll('\n', '\\n')
  return /^[\w./:@=+-]+$/.test(word) ? word : `"${escaped}"`
}

/** Returns the argument that a word of `ExecStart` stands for. */
function unquoted(word: string): string {
  return word
    .replace(/^"(.*)"$/, '$1')
    .replaceAll(/\\(.)/g, (_, escaped: string) => (escaped === 'n' ? '\n' : escaped))
    .replaceAll(/([%$])\1/g, '$1')
}
