/** A NAS for tests: Debian's nfs-ganesha and Samba, with all their files in one directory. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const GANESHA = '/usr/bin/ganesha.nfsd'
const SMBD = '/usr/sbin/smbd'
const SMBPASSWD = '/usr/bin/smbpasswd'

/** A suffix for the name of a skipped test, or an empty string if the servers are installed. */
export const NO_NAS = [GANESHA, SMBD].every((path) => existsSync(path))
  ? ''
  : ' (not tried: nfs-ganesha-vfs or samba is not installed)'

interface NasInit {
  /** It must be on a file system with file handles, such as ext4. */
  readonly folder: string
  /** The command that enters the NAS's network namespace. */
  readonly prefix: readonly string[]
  /** The only address that may mount. */
  readonly client: string
  /** The SMB password of the user root. */
  readonly password: string
}

/** Exports `nfs/` as `/media`, and `smb/` as `papers`, with encryption. */
export function startNas(init: NasInit): ChildProcess[] {
  const { folder, prefix, password } = init
  const at = (name: string): string => join(folder, name)
  for (const name of ['nfs', 'smb', 'state']) mkdirSync(at(name), { recursive: true })
  writeFileSync(at('ganesha.conf'), ganeshaConfig(init))
  writeFileSync(at('smb.conf'), sambaConfig(init))
  const input = `${password}\n${password}\n`
  execFileSync(SMBPASSWD, ['-c', at('smb.conf'), '-s', '-a', 'root'], { input })
  return [
    [GANESHA, '-F', '-f', at('ganesha.conf'), '-p', at('state/pid'), '-L', at('ganesha.log')],
    [SMBD, '--foreground', '-s', at('smb.conf'), '-l', at('state')],
  ].map((words) => {
    const [program = '', ...args] = [...prefix, ...words]
    return spawn(program, args, { stdio: 'ignore' })
  })
}

function ganeshaConfig({ folder, client }: NasInit): string {
  return `NFS_CORE_PARAM { Protocols = 4; Enable_NLM = false; Enable_RQUOTA = false;
  Enable_UDP = false; Bind_addr = 0.0.0.0; }
NFSV4 { Graceless = true; Minor_Versions = 1; RecoveryRoot = "${folder}/state";
  Only_Numeric_Owners = true; }
NFS_KRB5 { Active_krb5 = false; }
EXPORT { Export_Id = 1; Path = "${folder}/nfs"; Pseudo = /media; Protocols = 4; SecType = sys;
  Access_Type = None; PrivilegedPort = true; FSAL { Name = VFS; }
  CLIENT { Clients = ${client}; Access_Type = RW; Squash = No_Root_Squash; } }
`
}

function sambaConfig({ folder, client }: NasInit): string {
  const directories = ['private', 'lock', 'state', 'cache', 'pid'].map(
    (kind) => `${kind} ${kind === 'private' ? 'dir' : 'directory'} = ${folder}/state`,
  )
  return `[global]
${directories.join('\n')}
ncalrpc dir = ${folder}/state/rpc
log file = ${folder}/samba.log
server role = standalone server
server min protocol = SMB3
server smb encrypt = required
smb ports = 445
load printers = no
hosts allow = ${client}
[papers]
path = ${folder}/smb
read only = no
`
}
