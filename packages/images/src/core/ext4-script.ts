/** Generates debugfs(8) commands that fill an empty ext4 file system without mounting or root. */
import { countLinks, TYPE_BITS } from './cpio.ts'
import { encodePath } from './file-name.ts'
import { type FolderNode, type TreeNode, walkTree } from './file-tree.ts'
import { quoted, Refusal } from './refusal.ts'

/** debugfs reads lines of 8 KiB, and treats the rest of a longer one as the next command. */
const LINE_BYTES_MAX = 8_000

/** The modes that debugfs gives directories and symlinks by default. */
const PLAIN_MODES: Partial<Record<TreeNode['type'], number>> = { directory: 0o755, symlink: 0o777 }

/**
 * Yields the commands, one per line.
 *
 * @param pathOf - returns the local file that holds a content
 * @throws {Refusal} if a name does not fit into a line
 */
export function* ext4Script(
  root: FolderNode,
  pathOf: (content: number) => string,
): Generator<string> {
  const links = countLinks(root)
  const written = new Map<TreeNode, string>()
  let folder = ''
  yield line('rmdir', '/lost+found') // a program may require an empty data directory
  yield line('cd', '/')
  yield* attributes('/', root)
  for (const { path, node } of walkTree(root)) {
    const slash = path.lastIndexOf('/')
    const parent = path.slice(0, Math.max(slash, 0))
    // Commands that create files take a name in the current directory, not a path.
    if (parent !== folder) yield line('cd', quote(`/${parent}`))
    folder = parent
    const name = quote(path.slice(slash + 1))
    const first = written.get(node)
    if (first !== undefined) {
      // `ln` cannot grow a full directory, so create and remove a file to make room.
      yield line('mknod', name, 'p')
      yield line('rm', quote(`/${path}`))
      yield line('ln', first, name)
      continue
    }
    yield creationLine(name, node, pathOf)
    const whole = quote(`/${path}`)
    yield* attributes(whole, node)
    const count = links.get(node) ?? 1
    if (count === 1) continue
    written.set(node, whole)
    // `ln` does not update the link count.
    yield line('set_inode_field', whole, 'links_count', `${count}`)
  }
}

function creationLine(name: string, node: TreeNode, pathOf: (content: number) => string): string {
  switch (node.type) {
    case 'directory':
      return line('mkdir', name)
    case 'symlink':
      return line('symlink', name, quote(node.target))
    case 'file':
      return line('write', quote(pathOf(node.content)), name)
    case 'pipe':
      return line('mknod', name, 'p')
    case 'character-device':
    case 'block-device': {
      const { type, major, minor } = node
      // This is a limit of debugfs.
      if (minor > 0xffff) throw new Refusal(`${name} is a device with a number above 65535`)
      return line('mknod', name, type === 'block-device' ? 'b' : 'c', `${major}`, `${minor}`)
    }
  }
}

function* attributes(name: string, node: TreeNode): Generator<string> {
  const { type, mode, uid, gid } = node
  if (mode !== PLAIN_MODES[type]) {
    yield line('set_inode_field', name, 'mode', `0${(TYPE_BITS[type] | mode).toString(8)}`)
  }
  if (uid !== 0) yield line('set_inode_field', name, 'uid', `${uid}`)
  if (gid !== 0) yield line('set_inode_field', name, 'gid', `${gid}`)
}

function line(...words: readonly string[]): string {
  const text = words.join(' ')
  if (encodePath(text).length <= LINE_BYTES_MAX) return text
  throw new Refusal(`${quoted(text)} is too long a name`)
}

/** Quotes a name. Line breaks are refused, because the rest would run as another command. */
function quote(name: string): string {
  if (/[\n\r]/.test(name)) {
    throw new Refusal(`${quoted(name)} has a line break, which only names in memory may have`)
  }
  return `"${name.replaceAll('"', '""')}"`
}
