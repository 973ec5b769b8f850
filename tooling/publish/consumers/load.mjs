// Loads the packages when a test asks for them.
export const load = async () => ({
  client: await import('@holdfast/client'),
  recipes: await import('@holdfast/client/recipes'),
  testing: await import('@holdfast/client/testing'),
  webLocks: await import('@holdfast/client/web-locks'),
  node: await import('@holdfast/node'),
})
