FROM public.ecr.aws/docker/library/alpine:3.22
RUN apk add --no-cache busybox-extras postgresql17-client
WORKDIR /app
COPY bin bin
CMD ["sh", "bin/web"]
