/** How long a program tries to reach a monitor. Ceph's default is five minutes. */
export const CONNECT_SECONDS = 10
/**
 * How long a former client stays on the blocklist: ten years. After Ceph's default of one hour, a
 * suspended machine could write again.
 */
export const BLOCKLIST_SECONDS: number = 10 * 365 * 86_400
/** The delay before a failed connection is tried again. */
export const RETRY_MS = 1_000
/** The size of the objects in which RBD stores an image by default. */
export const OBJECT_BYTES: number = 4 * 2 ** 20
/** The files of a client, in the directory in which its programs run. */
export const CONFIG_FILE = 'ceph.conf'
export const KEY_FILE = 'key'
/**
 * How long a snapshot is sure to exist after it was listed. A reader of a removed snapshot gets
 * zeroes and no error, so a removal first renames it and waits twice this long.
 */
export const SNAPSHOT_VALID_MS = 3_000
/** The directory of the client with which `ceph add` tests a cluster, in that of the component. */
export const TRIAL_FOLDER = 'trial'
/** The files in the component's directory that hold a key while a client runs. */
export const KEY_FILES: readonly string[] = [KEY_FILE, `${TRIAL_FOLDER}/${KEY_FILE}`]
