// npm runs this script when it installs this package. If the package is a folder on the same host, npm
// only creates a link to the folder, without the dependencies of the package. So this script installs them.

import { execSync } from 'node:child_process';

await import('@msgpack/msgpack').catch(() => {
  execSync('npm install --omit=dev --ignore-scripts --no-audit --no-fund', { stdio: 'inherit' });
});
