# The image has the release of your checkout. Pack it into this folder first:
#   npx -y pnpm@12 --dir /path/to/holdfast tarballs "$PWD"
ARG BASE=node:26-slim
FROM $BASE
COPY holdfast.tgz /opt/
RUN npm install --global --offline /opt/holdfast.tgz
# Only a node with a store in PostgreSQL needs this driver.
RUN npm install --global pg@8
# A container with any other user id has the group 0.
RUN install --directory --owner 1000 --group 0 --mode 770 /var/lib/holdfast
ENV HOLDFAST_DATA_DIR=/var/lib/holdfast HOLDFAST_LOG=json
# Kubernetes can check runAsNonRoot only for a number.
USER 1000
VOLUME /var/lib/holdfast
EXPOSE 7400 7500
ENTRYPOINT ["holdfast", "node"]
