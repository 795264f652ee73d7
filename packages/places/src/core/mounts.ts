/** What serves a directory. `unknown` is a cluster, a hypervisor or a program with no address. */
export type FolderServer =
  | { readonly kind: 'local' | 'unknown' }
  | { readonly kind: 'host'; readonly host: string }

const OF_ONE_HOST = /^(?:nfs4?|cifs|smb3)$/
const OF_OTHERS = /^(?:9p|afs|beegfs|ceph|gfs2|gpfs|lustre|ocfs2|vboxsf|virtiofs|fuse(?:\..*)?)$/
/** The FUSE file systems that merge local disks. */
const OF_OWN_DISKS = /^fuse\.(?:mergerfs|shfs|fuse-overlayfs)$/

/**
 * Finds what serves a directory.
 *
 * @param folder - its real path, and the text of `/proc/self/mountinfo` (proc(5))
 */
export function serverOf(folder: {
  readonly path: string
  readonly mountinfo: string
}): FolderServer {
  let found = { point: '', rest: '' }
  for (const line of folder.mountinfo.split('\n')) {
    const [head = '', rest] = line.split(' - ')
    if (rest === undefined) continue
    const point = unescaped(head.split(' ')[4] ?? '').replace(/\/?$/, '/')
    // Of two mounts at one point, the later hides the earlier.
    if (`${folder.path}/`.startsWith(point) && point.length >= found.point.length) {
      found = { point, rest }
    }
  }
  const [type = '', , options = ''] = found.rest.split(' ')
  if (OF_ONE_HOST.test(type)) {
    const [, host] = /(?:^|,)addr=([^,%]+)/.exec(options) ?? []
    return host === undefined ? { kind: 'unknown' } : { kind: 'host', host }
  }
  return { kind: OF_OTHERS.test(type) && !OF_OWN_DISKS.test(type) ? 'unknown' : 'local' }
}

function unescaped(field: string): string {
  return field.replace(/\\([0-7]{3})/g, (_, octal: string) =>
    String.fromCharCode(Number.parseInt(octal, 8)),
  )
}
