/** Derives a guest's program from the configuration of a container image. */
import type { GuestProgram } from './guest.ts'
import type { ContainerConfig } from './oci.ts'
import { quoted, Refusal } from './refusal.ts'

/** Docker's default for an image that sets no PATH. */
const SEARCH_PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/** The contents of the image's /etc files. A missing file is an empty string. */
export interface UserFiles {
  readonly passwd: string
  readonly group: string
}

/**
 * Returns the program to run.
 * @throws {Refusal} if the image has no command or its user is unknown
 */
export function programOf(config: ContainerConfig, files: UserFiles): GuestProgram {
  // `ENTRYPOINT [""]` resets the entrypoint of the base image.
  const entrypoint = config.entrypoint.join(' ') === '' ? [] : config.entrypoint
  const words = [...entrypoint, ...config.command]
  if (words.length === 0) throw new Refusal('it has no entrypoint or command')
  const { home, ...user } = findUser(config.user, files)
  const has = (name: string): boolean => config.environment.some((one) => one.startsWith(name))
  return {
    arguments: words,
    environment: [
      ...(has('PATH=') ? [] : [SEARCH_PATH]),
      ...(has('HOME=') ? [] : [`HOME=${home}`]),
      ...config.environment,
    ],
    directory: config.directory === '' ? '/' : config.directory,
    user,
  }
}

interface User {
  readonly uid: number
  readonly gid: number
  readonly groups: readonly number[]
  readonly home: string
}

/**
 * Resolves a user.
 * @param wanted - `USER` or `USER:GROUP`, as names or numbers; empty means root
 */
function findUser(wanted: string, { passwd, group }: UserFiles): User {
  const [userName = '', groupName] = (wanted === '' ? '0' : wanted).split(':')
  const users = passwd.split('\n').map((line) => line.split(':'))
  const groups = group.split('\n').map((line) => line.split(':'))
  const user = users.find(([name, , uid]) => name === userName || uid === userName)
  const uid = numberOf(user?.[2] ?? userName, userName)
  const own = {
    uid,
    home: user?.[5] ?? '/',
  }
  if (groupName !== undefined) {
    const found = groups.find(([name, , gid]) => name === groupName || gid === groupName)
    return { ...own, gid: numberOf(found?.[2] ?? groupName, groupName), groups: [] }
  }
  const name = user?.[0]
  const further = groups.filter(([, , , members]) => {
    return name !== undefined && members?.split(',').includes(name)
  })
  return {
    ...own,
    gid: numberOf(user?.[3] ?? '0', userName),
    groups: further.map(([, , gid]) => numberOf(gid ?? '', userName)),
  }
}

function numberOf(digits: string, name: string): number {
  if (/^\d{1,10}$/.test(digits) && Number(digits) < 0xffff_ffff) return Number(digits)
  throw new Refusal(`it does not know its user ${quoted(name)}`)
}
