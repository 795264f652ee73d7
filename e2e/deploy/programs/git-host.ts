/**
 * usage: git-host.ts ADDRESS, with an IPC channel
 *
 * Serves a repository in its network namespace. It sends its URLs and files, and then answers each
 * message with the id of a commit that has the files of that message.
 */
import { type CommitFiles, GitServer } from '@mycelium/test-support/git-server'

const server = await GitServer.start(process.argv[2])
const { httpsUrl, sshUrl, certificateFile, keyFile } = server
process.send?.({ httpsUrl, sshUrl, certificateFile, keyFile })
process.on('message', (files: CommitFiles) => process.send?.(server.commit(files)))
