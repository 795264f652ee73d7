import { advise, KnownError } from '@mycelium/interface/errors'

/** A program or a driver that the engine needs is not installed. */
export class CephProgramError extends KnownError<typeof CephProgramError> {
  static readonly kind = { name: 'CephProgramError', code: 'ERR_CEPH_PROGRAM' } as const

  constructor({ what, debianPackage }: Readonly<Record<'what' | 'debianPackage', string>>) {
    super(`${what} is missing`, { remedy: `apt install ${debianPackage}` })
  }
}

/** The cluster rejects the key, or the user lacks a right. */
export class CephDeniedError extends KnownError<typeof CephDeniedError> {
  static readonly kind = { name: 'CephDeniedError', code: 'ERR_CEPH_DENIED' } as const

  constructor(
    { user, pool }: Readonly<Record<'user' | 'pool', string>>,
    what: 'key' | 'key-type' | 'rights',
  ) {
    const messages = {
      key: advise(
        `Ceph rejects the key of client.${user}`,
        `give "ceph add" the user's name ` + `and the output of ceph auth get client.${user}`,
      ),
      'key-type': advise(
        `the key of client.${user} has the type aes256k, which this machine's Ceph client does ` +
          'not know',
        'install the client of Ceph 19.2.6, 20.2.4 or newer, or allow the type ' +
          'aes in the cluster and give "ceph add" such a key',
      ),
      rights: advise(
        `client.${user} lacks a right in Ceph`,
        `ceph auth caps client.${user} ` + `mon 'profile rbd' osd 'profile rbd pool=${pool}'`,
      ),
    }
    super(messages[what])
  }
}

/** No monitor responds, or the monitors have no quorum. */
export class CephUnreachableError extends KnownError<typeof CephUnreachableError> {
  static readonly kind = { name: 'CephUnreachableError', code: 'ERR_CEPH_UNREACHABLE' } as const

  constructor(monitors: readonly string[]) {
    super(`Ceph is unreachable at ${monitors.join(', ')}`, {
      remedy: 'check its monitors, and the network to them',
    })
  }
}

/** A program of Ceph or QEMU has failed for another reason. */
export class CephCommandError extends KnownError<typeof CephCommandError> {
  static readonly kind = { name: 'CephCommandError', code: 'ERR_CEPH_COMMAND' } as const
  /** `rbd` exits with the number of the system error, such as 2 for `ENOENT`. */
  readonly exitCode: number | null

  constructor(program: string, exitCode: number | null, output: string) {
    super(`${program} failed: ${output || 'it was killed'}`)
    this.exitCode = exitCode
  }
}
