/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The part of AIS A.01.01 for which Heartbeat has a library: the membership.
 */
#ifndef _AIS_H_
#define _AIS_H_

#include "ais_base.h"
#include "ais_membership.h"

#define AIS_VERSION_RELEASE_CODE 'A'
#define AIS_VERSION_MAJOR 1
#define AIS_VERSION_MINOR 1

#endif
