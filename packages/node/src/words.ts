/** The exit codes and terminal sentences for the node's own errors and events. */
import { EXIT_CONFLICT, EXIT_NOT_READY, EXIT_USAGE, type Words } from '@mycelium/component'

export const NODE_WORDS: Words = {
  exitCodes: {
    ERR_NODE_USAGE: EXIT_USAGE,
    ERR_NODE_NOT_READY: EXIT_NOT_READY,
    ERR_NODE_NOT_RUNNING: EXIT_NOT_READY,
    ERR_NODE_SHUT_DOWN: EXIT_NOT_READY,
    ERR_NODE_SILENT: EXIT_NOT_READY,
    ERR_NODE_NO_ANSWER: EXIT_NOT_READY,
    ERR_NODE_ALREADY_RUNNING: EXIT_CONFLICT,
    ERR_NODE_EXISTS: EXIT_CONFLICT,
    ERR_NODE_CONFLICT: EXIT_CONFLICT,
    // The input is invalid, and nothing was attempted.
    ERR_IDENTITY_TOKEN: EXIT_USAGE,
    ERR_IDENTITY_NODE_ID: EXIT_USAGE,
    ERR_IDENTITY_PASSPHRASE_MISSING: EXIT_USAGE,
    ERR_IDENTITY_PASSPHRASE_WRONG: EXIT_USAGE,
    ERR_IDENTITY_BACKUP_FOREIGN: EXIT_USAGE,
    ERR_IDENTITY_KEY_FOREIGN: EXIT_USAGE,
    ERR_IDENTITY_NOT_MEMBER: EXIT_NOT_READY,
    ERR_IDENTITY_THRESHOLD: EXIT_NOT_READY,
    ERR_IDENTITY_UNSAFE_PATH: EXIT_NOT_READY,
    ERR_FABRIC_LISTEN: EXIT_NOT_READY,
    ERR_IDENTITY_MEMBER_ALREADY: EXIT_CONFLICT,
    ERR_IDENTITY_TOKEN_FOREIGN: EXIT_CONFLICT,
    ERR_IDENTITY_BACKUP_NOT_EMPTY: EXIT_CONFLICT,
    ERR_IDENTITY_LOCKED: EXIT_CONFLICT,
    // System errors; see errno(3).
    EACCES: EXIT_NOT_READY,
    EPERM: EXIT_NOT_READY,
    EROFS: EXIT_NOT_READY,
    EADDRNOTAVAIL: EXIT_NOT_READY,
    EADDRINUSE: EXIT_CONFLICT,
  },
  untold: [
    'fabric started',
    'fabric stopped',
    'node started',
    'connection cut',
    'process stalled',
    'heavy work begins',
  ],
  sentences: {
    'node restarts to try settings': ({ revision }) =>
      `this node restarts to try revision ${revision} of the network's settings`,
    'node restarts to try a release': ({ version }) => `this node restarts to try ${version}`,
    'node shuts down': () => 'this node shuts down with the network',
    'node is shut down': () => 'this node is shut down. To start it again: mycelium resume --all',
    'heavy work waits': ({ job }) => `${job} waits for other work of this machine`,
    'release confirmed': ({ version }) => `${version} works here`,
    'release undone': ({ version, why }) => `${version} is undone on this node: ${why}`,
    'settings confirmed': ({ revision }) => `revision ${revision} of the settings works here`,
    'settings undone': ({ revision, why }) =>
      `revision ${revision} of the settings is undone on this node: ${why}`,
    bootstrap: ({ failures, message }) =>
      Number(failures) > 0 ? `retrying: ${message}` : undefined,
    'a damaged file is dropped': ({ why }) => `${why}. This node continues without it`,
    'the audit log is put aside': ({ why, aside }) =>
      `${why}. It was moved to ${aside}, and a new log was started`,
    'configuration ignored': ({ why }) => why,
    'no CPU cgroup': ({ why }) => why,
    'wrong join code': ({ tag, address, triesLeft }) =>
      `${hostOf(address)} tried a wrong join code for ${tag}-...; tries left: ${triesLeft}`,
    'join code locked': ({ tag, address }) =>
      `too many wrong tries, the last from ${hostOf(address)}, have ended the join code ${tag}-...`,
    // A dial that is cancelled, or is meant for an earlier node at this address, is `malformed`.
    'member:refused': ({ node, address, reason }) =>
      reason === 'malformed' ? undefined : `${node ?? hostOf(address)} was refused: ${reason}`,
    'member:refused-by-peer': ({ node, address, reason }) =>
      `${node ?? hostOf(address)} has refused this node: ${reason}`,
    'node stops': () => 'this node is stopping',
    'peer up': ({ peer }) => `${peer} is connected`,
    'peer down': ({ peer }) => `${peer} has disconnected`,
    'peer dropped': ({ peer, reason }) => `${peer} was dropped: ${reason}`,
  },
}

/** Returns the IP address of a multiaddr such as `/ip4/192.168.1.20`. */
function hostOf(address = ''): string {
  return address.replace(/^\/ip[46]\//, '')
}
