const FOLDERS = ['apps', 'packages', 'tooling']
/** Dot-files, documents such as README.md, and the configuration of a tool. */
const CONVENTIONAL = /^\.|^[A-Z_]+(\.md)?$|\.(jsonc?|ya?ml|toml|config\.[cm]?[jt]s)$/

/** Code and pages belong in a workspace package, where the checks see them. */
export function findTopLevelFaults(entries: readonly string[]): readonly string[] {
  return entries
    .filter((entry) => !FOLDERS.includes(entry) && !CONVENTIONAL.test(entry))
    .map((entry) => `${entry} belongs in one of ${FOLDERS.join(', ')}`)
}
