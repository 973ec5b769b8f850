# The image has the release of your checkout. Pack it into this folder first:
#   npx -y pnpm@12 --dir /path/to/holdfast tarballs "$PWD"
FROM node:24-slim
COPY holdfast.tgz /opt/
RUN npm install --global --offline /opt/holdfast.tgz
# Only a node with a store in PostgreSQL needs this driver.
RUN npm install --global pg@8
RUN install --directory --owner node --group node /var/lib/holdfast
ENV HOLDFAST_DATA_DIR=/var/lib/holdfast HOLDFAST_LOG=json
USER node
VOLUME /var/lib/holdfast
EXPOSE 7400 7500
ENTRYPOINT ["holdfast", "node"]
