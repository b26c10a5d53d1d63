"""The drill's pages of the Django application. Each write is a number, for PostgreSQL or for Redis."""

import socket
import sys
import time

import redis
from django.conf import settings
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.urls import path
from notes.models import Note


def version(request: HttpRequest) -> HttpResponse:
    time.sleep(int(request.GET.get("seconds", 0)))
    return HttpResponse(settings.VERSION)


def rds(request: HttpRequest) -> HttpResponse:
    if request.method == "POST":
        return HttpResponse(Note.objects.create(text=request.body.decode()).id)
    return JsonResponse([int(text) for text in Note.objects.values_list("text", flat=True)], safe=False)


def store(request: HttpRequest) -> HttpResponse:
    with redis.Redis("store", socket_timeout=5, socket_connect_timeout=5) as server:
        if request.method == "POST":
            return HttpResponse(server.sadd("numbers", request.body))
        return JsonResponse([int(each) for each in server.smembers("numbers")], safe=False)


def handler500(_: HttpRequest) -> HttpResponse:
    return HttpResponse(f"{socket.gethostname()}: {sys.exc_info()[1]}", status=500)


urlpatterns = [
    *(path(page.__name__, page) for page in (version, rds, store)),
    path("health", lambda _: HttpResponse("up")),
]
