import type { ResourceName } from '@holdfast/session/internal'

/** Returns the whole path of a resource, as checkers and reports write it. */
export function pathKey({ space, path, name }: ResourceName): string {
  return path === undefined ? `${space}/${name}` : [space, ...path, name].join('/')
}

/** Returns the path of the parent resource. */
export function parentKey({ space, path = [] }: ResourceName): string | undefined {
  return path.length === 0 ? undefined : [space, ...path].join('/')
}
